#!/bin/bash
# A router that takes the place of another counts the requests that the other
# one still has: together they give a backend no more than it has slots.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

mock b001 $((port_base + 1)) -s 64
cat >"$work/drover.conf" <<END
cluster:
  listen: ""
backend:
  discover: false
  probe_interval: 200ms
backends:
  - name: b001
    url: http://127.0.0.1:$((port_base + 1))
    kind: ollama
    slots: 3
router:
  peers: ""
  listen: 127.0.0.1:$router_port
END
start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
droverd=$last
await 30 "the router answers" answers "$router_port"

running() {
	curl -s "127.0.0.1:$((port_base + 1))/mock" | jq -e ".running == $1"
}
is_replaced() {
	[ "$(grep -c 'router: up' "$work/droverd.log")" = 2 ]
}
# knows COUNT: as the newest router says.
knows() {
	"$bin/droverstat" -d "$work/run" -j |
	    jq -e "[.tables.route[].in_flight] | max == $1"
}

# They outlast the start of a router and two ticks, and those that wait for them
# stay within router.queue_time.
load former -i 1000 -c 3 -n 3 -k 150 -g 100 -T 20 "$router_port" &
former=$!
await 10 "three streams" running 3
kill -USR2 "$droverd"
await 20 "another router" is_replaced
await 10 "it knows of them" knows 3
load next -i 2000 -c 6 -n 6 -k 10 -g 20 -T 40 "$router_port"
wait $former || fail "the load ended with $?"
expect former '.answered == 3'
expect next '.answered == 6'

most=$(awk '$3 >= 1000 && $2 == "got" && ++count > most { most = count }
    $3 >= 1000 && $2 == "ended" { count-- }
    END { print most }' "$work/b001.seen")
[ "$most" = 3 ] || fail "$most at once, of 3 slots"

# They leave nothing behind.
left() {
	[ -z "$(find "$work/run" -name 'router.*.seg')" ]
}
await 10 "the former one to be gone" left
