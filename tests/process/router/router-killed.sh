#!/bin/bash
# Killing the core does not affect requests.  Killing or replacing the router
# refuses no new connection.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
allow_crash KILL core router

launch_router 3
first_id=0

# under_load NAME COMMAND...: run COMMAND under load.  The statistics go to
# NAME.json.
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
	await "a new core" has_new_core
}
under_load core kill_core
expect core '.answered == .asked'

# Kill the router and print the time until the next one responds.  Its requests
# in flight are lost.
kill_router() {
	local began router
	router=$(router_pid)
	# Count the open connections, whose number depends on recent delays.
	kill -STOP "$router"
	had=$(awk -v port="$(printf ':%04X$' "$router_port")" \
	    '$2 ~ port && $4 == "01"' /proc/net/tcp | wc -l)
	began=$(date +%s%N)
	kill -KILL "$router"
	answers $router_port -T 20 >/dev/null || fail "the next request is lost"
	echo "back after $((($(date +%s%N) - began) / 1000000)) ms"
	[ "$(router_pid)" != "$router" ] || fail "the router was not restarted"
}
under_load router kill_router
# /proc/net/tcp may omit some connections while the list changes.
expect router ".cut + .lost < $had + 10"

# On a replacement, the old router finishes its requests.
replace_router() {
	local router
	router=$(router_pid)
	kill -USR2 "$droverd"
	await "the old router is gone" gone "$router"
}
under_load replaced replace_router
expect replaced '.answered == .asked'
