#!/bin/bash
# The router is killed just when a new core has begun: until both know the
# models again requests wait, and nobody is told that there are none.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

launch_router 1
load begins -i 1000 -r 50 -t 6 -k 2 -g 5 -T 30 $router_port &
under=$!
started="$started $under"
begun() {
	[ "$(grep -c 'core: up' "$work/droverd.log")" -ge 2 ]
}
kill -KILL "$(pgrep -P "$droverd" -x drover-core)"
await 30 "another core" begun
kill -KILL "$(router_pid)"
wait $under || fail "the load ended"
cat "$work/begins.json"
expect begins '.failed + .mute + .silent + .unreached + .refused == 0'
expect begins '.answered > 0.9 * .asked'
