#!/bin/bash
# A drain of several nodes handles one zone at a time, and the leader advances
# it without the client.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/cluster-library.sh"

found_cluster
# A node that became a member would restart and briefly show an empty state.
for node in n2 n3; do
	seat=--plain join_node "$node"
	ctl n1 account put "$(id -un)@$node" operator >/dev/null ||
	    fail "cannot create an account for $node"
done

ctl n2 drain n1 n2 n3 -r 'new kernel' --wait -y >"$work/drain.out" 2>&1 ||
    fail "drain failed: $(cat "$work/drain.out")"
has n1 nodes '[.nodes[] | select(.drain == "drained" and
    .drain_reason == "new kernel")] | length == 3' ||
    fail "not all nodes are drained: $(ctl n1 nodes)"

# The audit log shows that each drain starts after the previous one has ended.
order=$(ask n1 'audit?limit=100' | jq -r '[.audit[] | select(.reply < 3000 and
    (.verb | startswith("drain.") or . == "node.drain"))] | reverse |
    map(.verb + " " + (.new | split(" by")[0])) | join(", ")')
expected="node.drain draining, node.drain to be drained"
expected="$expected, node.drain to be drained, drain.end drained"
expected="$expected, drain.next draining, drain.end drained"
expected="$expected, drain.next draining, drain.end drained"
[ "$order" = "$expected" ] || fail "unexpected audit log: $order"

ctl n3 undrain n1 n2 n3 >/dev/null || fail "undrain failed"
