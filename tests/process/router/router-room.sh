#!/bin/bash
# The concurrency limit of a backend with spare capacity grows, even while no
# response finishes.  A replacement router inherits the learned limit.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
allow_crash KILL router

# Print the limit of the only backend, or 0 if none is shown.
limit() {
	"$bin/droverstat" -d "$work/run" -j |
	    jq '[.tables.route[].limit] | max // 0 | floor'
}

# is_idle_after FILTER: succeed if the route is idle and its request count
# matches.  The core shows a new router with a delay, and keeps showing the old
# one meanwhile.
is_idle_after() {
	"$bin/droverstat" -d "$work/run" -j |
	    jq -e ".tables.route[] | .in_flight == 0 and (.requests | $1)"
}

# keeps_limit SIGNAL PID REQUESTS: replace the router and check that the limit
# is unchanged.  The number of requests sent to the new router identifies it.
keeps_limit() {
	local before old
	before=$(limit)
	old=$(router_pid)
	kill "-$1" "$2"
	await "a new router after SIG$1" another_than "$old"
	await "the old router to exit" gone "$old"
	answers "$router_port" -n "$3" -t 40 -T 20 >"$work/answer.log" ||
	    fail 'no response'
	await "the router after SIG$1 to be shown" is_idle_after ". == $3"
	[ "$(limit)" = "$before" ] ||
	    fail "the limit is $(limit) after SIG$1, and was $before"
}

another_than() {
	[ -n "$(router_pid)" ] && [ "$(router_pid)" != "$1" ]
}

all_are_running() {
	[ "$(grep -c ' began 10[0-9][0-9] ' "$work/b001.seen")" -ge 25 ]
}

# No stream ends until all 25 run, which takes a limit above 24.
launch_router 1 'queue_time: 1h'
start_streams streams 1000 25 -k 10000 -g 40 -T 300 "$router_port"
await_within 240 'all streams to run at once' all_are_running
behave $((port_base + 1)) hurry
wait_load streams
expect streams '.answered == 25'
await 'the last answer to be shown' is_idle_after '. > 25'
# Running all streams at once has proved the growth that users need.  If the
# machine stalls afterwards, the router rightly lowers the limit again.  The
# checks of inheritance need only a limit above the initial one, which is 4.
[ "$(limit)" -gt 4 ] || fail "a limit of $(limit) was found"
keeps_limit USR2 "$droverd" 2
keeps_limit KILL "$(router_pid)" 1
