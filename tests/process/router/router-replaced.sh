#!/bin/bash
# A replacement router counts the requests that the old one still has in flight.
# Together they do not exceed a backend's slots.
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
  queue_time: 1h
  listen: 127.0.0.1:$router_port
END
start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
droverd=$last
await "the router responds" answers "$router_port"

running() {
	curl -s "127.0.0.1:$((port_base + 1))/mock" | jq -e ".running == $1"
}
is_replaced() {
	[ "$(grep -c 'router: up' "$work/droverd.log")" = 2 ]
}
# knows COUNT: succeed if the newest router shows COUNT requests in flight.
knows() {
	"$bin/droverstat" -d "$work/run" -j |
	    jq -e "[.tables.route[].in_flight] | max == $1"
}

all_are_queued() {
	"$bin/droverstat" -d "$work/run" -j -t request |
	    jq -e '[.tables.request[] | select(.state == "waiting")] |
	    length == 6'
}

start_streams former 1000 3 "$router_port"
await "three streams" running 3
# A client turns to its spare connection when the old router closes the others.
exec {spare}<>"/dev/tcp/127.0.0.1/$router_port"
printf 'GET /api/version HTTP/1.1\r\nHost: localhost\r\n\r\n' >&"$spare"
status=0
timeout 2.5 cat <&"$spare" >/dev/null || status=$?
[ $status = 124 ] || fail "the spare connection does not stay open"
replaced_us=${EPOCHREALTIME/./}
kill -USR2 "$droverd"
timeout 60 cat <&"$spare" >/dev/null || fail "the old router does not close it"
[ $((${EPOCHREALTIME/./} - replaced_us)) -ge 1900000 ] ||
    fail "the spare connection was closed at once"
await "a new router" is_replaced
await "the new router counts the streams" knows 3
start_load next -i 2000 -c 6 -n 6 -k 10 -g 20 "$router_port"
await "six queued requests" all_are_queued
behave $((port_base + 1)) hurry
wait_load former
wait_load next
expect former '.answered == 3'
expect next '.answered == 6'

most=$(awk '$3 >= 1000 && $2 == "got" && ++count > most { most = count }
    $3 >= 1000 && $2 == "ended" { count-- }
    END { print most }' "$work/b001.seen")
[ "$most" = 3 ] || fail "$most concurrent requests for 3 slots"

# The old router's segment is removed.
left() {
	[ -z "$(find "$work/run" -name 'router.*.seg')" ]
}
await "the former one to be gone" left
