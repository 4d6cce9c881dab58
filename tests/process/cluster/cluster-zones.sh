#!/bin/bash
# Nodes that join rack by rack end up with one voter in each zone, and the
# cluster survives the loss of the first rack.  While a designation prevents
# that, doctor warns.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

time_scale 5

# join_in ZONE NODE
join_in() {
	node_lines="  zone: $1"
	join_node "$2" '  standbys: 0'
}
warns() {
	ctl n1 -j doctor --state-directory "$work/n1/state" >"$work/doctor" ||
	    true
	jq -e 'any(.problems[]; .check == "zones" and
	    (.summary | test("rack1 holds 3 of the 3 voters")) and
	    (.fix | test("cluster role n[45] member")))' "$work/doctor" >/dev/null
}
is_spread() {
	has "$1" cluster/status '[.members[] | .name + .kind] | sort |
	    length == 3 and .[1:] == ["n4voter", "n5voter"]'
}

# shellcheck disable=SC2034 # for cluster-library.sh
node_lines='  zone: rack1'
three_voters '  standbys: 0'
ctl n1 cluster role n1 member >"$work/out" || fail "cannot designate n1"
join_in rack2 n4
join_in rack3 n5
await "doctor warns" warns

for node in n1 n2 n3; do
	ctl n1 cluster role $node auto >"$work/out" ||
	    fail "cannot end the designation of $node: $(cat "$work/out")"
done
await_within 120 "each zone has a voter" is_spread n4
await "n5 sees the same voters" is_spread n5
has n4 cluster/status '.state | has("chain") and (has("crowded_zone") | not)' ||
    fail "a zone is still reported: $(ask n4 cluster/status)"

for node in n1 n2 n3; do
	kill_node $node
done
await "a command succeeds without rack1" \
    ctl n4 account put ann viewer >"$work/out"
