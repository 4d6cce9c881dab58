#!/bin/bash
# The member that sends a non-member its view of the cluster restarts before the
# non-member notices.  The non-member must subscribe again at once, and not only
# after the timeout.  A subscription must also end with its link.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

found_cluster
seat=--plain join_node n2
for round in 1 2 3 4 5 6; do
	stop_node n1
	run_node n1
	await "n1 is the leader again" \
	    has n1 policies '.reply.number == 1000'
	index=$(index_of "$(ctl n1 -j note n1 "round $round")")
	# Keep this deadline below SILENT_MS in subscription.c.  After that
	# time, n2 subscribes again in any case, and the test could not tell why
	# it did.
	await_within 20 "n2 shows entry $index" has n2 cluster/status \
	    ".members[0].applied_index >= $index"
done

# n2 restarts while n1 is stalled, and subscribes to n3 instead.  If n1 kept the
# old subscription, n2 would receive every event twice.
join_node n3
await "n3 has the log" has n3 cluster/status \
    '.members[] | select(.name == "n3") | .applied_index > 0'
await "n2 knows n3" grep -q '"n3"' "$work/n2/state/cluster/roster.json"
stop_node n2
: >"$work/n2.log"
core=$(pgrep -P "$(pid_of_node n1)" -x drover-core)
kill -STOP "$core"
run_node n2
await_within 20 "n2 links with n3" grep -q 'linked with n3' "$work/n2.log"
await_within 20 "n2 has a view" has n2 nodes '.nodes | length == 3'
kill -CONT "$core"
await "n2 links with n1" grep -q 'linked with n1' "$work/n2.log"
await "n1 drains n2" ctl n1 drain n2 -r test -y
await_within 20 "n2 shows the end of the drain" has n2 events \
    'any(.events[]; .kind == "node.drained")'
has n2 events '[.events[] | select(.kind == "node.drain")] | length == 1' ||
    fail "n2 shows an event twice: $(ctl n2 events)"
