#!/bin/bash
# A node of the release joins a new cluster of this version as a non-member.
# Each version understands why the other has closed or refused a link.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/released-library.sh"

# reports NODE KIND TEXT: succeed if NODE has such an event.
reports() {
	has "$1" 'events?limit=1000' ".events |
	    any(.kind == \"$2\" and (tostring | contains(\"$3\")))"
}

found_cluster
has n1 cluster/status ".state.feature_level == $(newest_level)" ||
    fail "the new cluster lacks the newest level"
old join_node n2
await "n2 is up" is_up n1 n2
old ctl n2 note n2 'from the release' >"$work/out" ||
    fail "n2 cannot reach the leader"
members n1 voter 1 && members n1 standby 0 || fail "n2 became a member"

stop_node n2
await_within 30 "n2 is marked as stopped" \
    reports n1 node.down 'droverd was stopped'
old run_node n2
await "n2 is up again" is_up n1 n2

stop_node n1
await "n2 gets the words that it expects" grep -q \
    'link to n1 closed: n1: droverd stops$' "$work/n2.log"
stop_node n2
run_node n1
await "n1 removes n2" ctl n1 cluster remove n2 -r retired --force n2
old run_node n2
await "n2 learns of its removal" \
    reports n2 cluster.unreachable 'n2 was removed from the cluster; run'
no_trouble
