#!/bin/bash
# The core is killed, and requests go on as if nothing were; the router is
# killed and replaced, and nobody who comes meanwhile is refused.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

launch_router 3
first_id=0

# under_load NAME COMMAND...: while requests come; figures in NAME.json.
under_load() {
	local name=$1
	shift
	start_load "$name" -i $((first_id += 100000)) -r 100 -k 5 -g 10 \
	    $router_port
	await_load b001 b002 b003
	"$@"
	await_requests 300
	stop_load "$name"
	cat "$work/$name.json"
	expect "$name" '.asked > 200 and .unreached + .silent + .refused +
	    .failed + .wrong + .twice + .less + .mute + .stray == 0'
	check_once "$name"
}

has_new_core() {
	[ "$(grep -c 'core: up' "$work/droverd.log")" -ge 2 ]
}
kill_core() {
	kill -KILL "$(pgrep -P "$droverd" -x drover-core)"
	await 30 "a new core" has_new_core
}
under_load core kill_core
expect core '.answered == .asked'

# Until another answers, in ms; what the old one had ends with it.
kill_router() {
	local began router
	router=$(router_pid)
	# How much it has depends on who was slow just now: so it is counted.
	kill -STOP "$router"
	had=$(awk -v port="$(printf ':%04X$' "$router_port")" \
	    '$2 ~ port && $4 == "01"' /proc/net/tcp | wc -l)
	began=$(date +%s%N)
	kill -KILL "$router"
	answers $router_port -T 20 >/dev/null || fail "the next request is lost"
	echo "back after $((($(date +%s%N) - began) / 1000000)) ms"
	[ "$(router_pid)" != "$router" ] || fail "it is the same router"
}
under_load router kill_router
# The kernel may leave some connections out of a list that changes.
expect router ".cut + .lost < $had + 10"

# Another in its place: it takes over, and the old one ends what it has.
replace_router() {
	local router
	router=$(router_pid)
	kill -USR2 "$droverd"
	await 20 "the old router is gone" gone "$router"
}
under_load replaced replace_router
expect replaced '.answered == .asked'
