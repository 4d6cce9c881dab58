#!/bin/bash
# The router is killed just after a new core has started.  Requests must wait
# until both know the models again, and none may be told that its model is
# missing.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
allow_crash KILL core router

launch_router 1
start_load begins -i 1000 -r 50 -k 2 -g 5 -1 $router_port
await_load b001
begun() {
	[ "$(grep -c 'core: up' "$work/droverd.log")" -ge 2 ]
}
kill -KILL "$(pgrep -P "$droverd" -x drover-core)"
await "a new core" begun
# Stop the router first, and take a timestamp from the backend's log while it
# cannot accept connections.
router=$(router_pid)
is_stopped() {
	! grep -h '^State:' /proc/"$router"/task/*/status | finds -v stopped
}
kill -STOP "$router"
await "the router to stop" is_stopped
behave $((port_base + 1)) good
kill -KILL "$router"
killed_us=$(awk '$2 == "became" { print $1 }' "$work/b001.seen")
await_requests 150
stop_load begins
cat "$work/begins.json"
expect begins '.failed + .mute + .silent + .unreached + .refused == 0'
expect begins '.answered + .lost + .cut == .asked'
# Only requests that were in flight when the router was killed may be lost.
awk -v killed="$killed_us" '$2 != "answered" && ($5 > killed || $7 < killed)' \
    "$work/begins.asked" >"$work/lost"
[ ! -s "$work/lost" ] || fail "requests were lost: $(head -n 3 "$work/lost")"
