#!/bin/bash
# The member that sends a non-member its view of the cluster restarts before the
# non-member notices.  The non-member must subscribe again at once, and not only
# after the timeout.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

found_cluster
seat=--plain join_node n2
for round in 1 2 3 4 5 6; do
	stop_node n1
	run_node n1
	await 20 "n1 is the leader again" \
	    has n1 policies '.reply.number == 1000'
	index=$(index_of "$(ctl n1 -j note n1 "round $round")")
	# Keep this deadline below SILENT_MS in view.c.  After that time, n2
	# subscribes again in any case, and the test could not tell why it did.
	await 20 "n2 shows entry $index" has n2 cluster/status \
	    ".members[0].applied_index >= $index"
done
