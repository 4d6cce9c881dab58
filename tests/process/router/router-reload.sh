#!/bin/bash
# A router's port belongs to one droverd, can be changed at run time, and is
# bound as soon as it is free.  None of this interrupts a stream.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/router-library.sh"

# configure NAME PORT [WORKERS]: replace the file atomically, because a process
# may be about to read it.
configure() {
	cat >"$work/next.conf" <<-EOF
	node:
	  name: $1
	cluster:
	  listen: ""
	backend:
	  discover: false
	router:
	  listen: "127.0.0.1:$2"
	  peers: ""
	  workers: ${3:-2}
	  stop_time: 10s
	backends:
	  - name: mock
	    url: http://127.0.0.1:$port_base
	EOF
	mv "$work/next.conf" "$work/$1.conf"
}

run() {
	start "$1" "$bin/droverd" -v -f "$work/$1.conf" -r "$work/$1.run" \
	    -s "$work/$1.state"
}

# serves PORT NODE: succeed if that node responds on the port.
serves() {
	curl -sSi --max-time 20 "http://127.0.0.1:$1/api/version" |
	    grep -qi "^x-request-id: $2-"
}

generates() {
	curl -sS --max-time 20 "http://127.0.0.1:$1/api/generate" \
	    -d '{"model": "mock", "prompt": "#1 "}' | grep -q '"done":true'
}

mock b001 "$port_base"
one=$((port_base + 1)) two=$((port_base + 2))
configure n1 $one
run n1
first=$last
await 'n1 to respond' generates $one

# A second droverd does not share the port, but binds it once it is free.
configure n2 $one
run n2
second=$last
await 'n2 to log the error' \
    grep -q "router.listen: cannot listen on .*:$one" \
    "$work/n2.log"
for _ in 1 2 3 4 5 6 7 8; do
	serves $one n1 || fail 'n1 does not have its port to itself'
done

# n1 changes its port while it is streaming.  Each client sends a second request
# after its stream is complete.
start_streams moved 1000 2 -n 4 $one
for id in 1000 1001; do
	await 'requests in flight' grep -q " began $id " "$work/b001.seen"
done
configure n1 $two 3
kill -HUP "$first"
await 'n1 to respond on the new port' serves $two n1
await 'n2 to have the port' serves $one n2
behave "$port_base" hurry
wait_load moved
behave "$port_base" good
expect moved '.cut == 0 and .lost == 0 and .answered >= 2'
generates $two || fail 'n1 has lost its backend'

# One worker can take over from many.
ups() {
	[ "$(grep -c 'router: up' "$work/n1.log")" -ge "$1" ]
}
await 'the log to show the new router' ups 2
before=$(grep -c 'router: up' "$work/n1.log")
configure n1 $two 40
kill -HUP "$first"
await 'forty threads' ups $((before + 1))
configure n1 $two 1
kill -HUP "$first"
await 'one thread' ups $((before + 2))
generates $two || fail 'a single worker does not respond'

# A shutdown gives a replaced router only router.stop_time for its streams.
start_streams left 900000000 1 $two
await 'another request' grep -q ' began 900000000 ' "$work/b001.seen"
former=$(sed -n 's/.*router: up, process //p' "$work/n1.log" | tail -n 1)
kill -USR2 "$first"
await 'a new router' ups $((before + 3))
kill -TERM "$first" "$second"
await 'droverd to exit' gone "$first"
wait "$first" || fail "droverd exited with status $?"
gone "$former" || fail 'the former router outlived droverd'
grep -qF "router[$former]: waiting up to" "$work/n1.log" ||
    fail 'droverd did not ask the former router to stop'
wait_load left
expect left '.answered == 0'
