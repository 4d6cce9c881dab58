#!/bin/bash
# After an upgrade, a new router can accept connections before its core has
# listed the other nodes.  Their requests must wait, and not fail.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
allow_crash KILL router

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
mock b002 "$(backend_port 2)"
found_cluster
# As a member, n2 would restart its core after ten seconds.
seat=--plain join_node n2 "$(backend_lines 2)"

generate() {
	curl -sSf -m 60 -H "X-Request-Id: $1" \
	    "http://$(router_of n1)/api/generate" \
	    -d '{"model": "mock", "prompt": "#1 "}'
}
child() {
	pgrep -P "$(pid_of_node n2)" -x "drover-$1"
}
has_new_router() {
	local pid
	pid=$(child router) && [ "$pid" != "$router" ] &&
	    grep "router: up, process $pid" "$work/n2.log"
}
has_arrived() {
	grep 'early: phase route -> startup' "$work/n2.log" || ended "$client"
}
await "n1 to reach the backend of n2" generate first

# Start a router that cannot read the core's tables.
core=$(child core) router=$(child router)
kill -STOP "$core"
mv "$work/n2/run/core.seg" "$work/n2/run/hidden"
kill -KILL "$router"
await "a new router" has_new_router

generate early >"$work/response.log" 2>&1 &
client=$!
await "the request to reach n2" has_arrived
mv "$work/n2/run/hidden" "$work/n2/run/core.seg"
kill -CONT "$core"
wait "$client" || fail "the request failed: $(<"$work/response.log")"
