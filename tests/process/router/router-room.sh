#!/bin/bash
# A backend that can do more is given more, also while no answer ends; and a
# router that takes the place of another knows what was found out.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

# Of the only backend; 0 where nothing is told.
limit() {
	"$bin/droverstat" -d "$work/run" -j |
	    jq '[.tables.route[].limit] | max // 0 | floor'
}

# is_idle_after FILTER: of its count of requests.  The core shows a router a
# moment late, and goes on showing one that has left.
is_idle_after() {
	"$bin/droverstat" -d "$work/run" -j |
	    jq -e ".tables.route[] | .in_flight == 0 and (.requests | $1)"
}

# keeps_limit SIGNAL PID REQUESTS: another router comes, is given so many, by
# which it is told from the others, and has the same.
keeps_limit() {
	local before old
	before=$(limit)
	old=$(router_pid)
	kill "-$1" "$2"
	await 20 "another router after SIG$1" another_than "$old"
	await 20 "the former to leave" gone "$old"
	answers "$router_port" -n "$3" -t 40 -T 20 >"$work/answer.log" ||
	    fail 'no answer'
	await 10 "the router after SIG$1 to be shown" is_idle_after ". == $3"
	[ "$(limit)" = "$before" ] ||
	    fail "the limit is $(limit) after SIG$1, and was $before"
}

another_than() {
	[ -n "$(router_pid)" ] && [ "$(router_pid)" != "$1" ]
}

launch_router 1
load streams -c 24 -n 24 -k 1000 -g 40 -T 90 "$router_port"
expect streams '.answered == 24'
await 10 'the last answer to be shown' is_idle_after '. > 24'
[ "$(limit)" -gt 23 ] || fail "a limit of $(limit) was found"
keeps_limit USR2 "$droverd" 2
keeps_limit KILL "$(router_pid)" 1
