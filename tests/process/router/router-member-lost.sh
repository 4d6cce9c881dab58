#!/bin/bash
# A non-member keeps routing to other nodes while it has no link to a member.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
mock b001 "$(backend_port 1)"
found_cluster "$(backend_lines 1)"
seat=--plain join_node n2

generate() {
	curl -sSf -m 60 "http://$(router_of n2)/api/generate" \
	    -d '{"model": "mock", "prompt": "#1 "}'
}
await "n2 to reach the backend of n1" generate

# The core of n1 is not restarted while its parent is stopped.
kill -STOP "$(pid_of_node n1)"
began=$SECONDS
kill_core n1
await "n2 to doubt its view" has n2 nodes \
    '.nodes[] | select(.name == "n1") | .state == "unknown"'
[ $((SECONDS - began)) -ge 3 ] ||
    fail "n2 discarded its view before a member could restart"

# By the time of this event, the router of n2 has read the doubtful view.
await "n2 to report the lost member" has n2 events \
    'any(.events[]; .kind == "cluster.unreachable")'
await_within 30 "n2 to use the router of n1" generate
kill -CONT "$(pid_of_node n1)"
