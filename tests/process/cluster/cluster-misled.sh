#!/bin/bash
# A removed member continues as its own cluster, and is the first to reach a
# non-member that was offline during the removal.  The non-member must return to
# the real cluster as soon as it can, and bring no state with it.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

three_voters
seat=--plain join_node n4
await_keys 4
# knows NODE OTHER: succeed if OTHER is in the stored roster of NODE.
knows() {
	grep -q "\"$2\"" "$work/$1/state/cluster/roster.json"
}
forgets() {
	! knows "$@"
}
await "n4 knows the members" knows n4 n3
await "n3 has the CA key" test -f "$work/n3/state/cluster/ca.key"
stop_node n4
stop_node n3
ctl n1 cluster remove n3 --force n3 >/dev/null || fail "cannot remove n3"
for node in n1 n2; do
	await "$node has applied the change" forgets $node n3
done
stop_node n1
stop_node n2

"$bin/droverctl" cluster recover n3 --yes --state-directory "$work/n3/state" \
    >"$work/out" 2>&1 || fail "cluster recover failed: $(cat "$work/out")"
run_node n3
await "n3 is the leader" has n3 cluster/status \
    'any(.members[]; .name == "n3" and .role == "leader")'
# Until then, the rules refuse to remove a second voter.
await "the state lists n3 as the only voter" has n3 nodes \
    '[.nodes[] | select(.role == "voter") | .name] == ["n3"]'
for node in n1 n2; do
	ctl n3 cluster remove $node --force $node >/dev/null ||
	    fail "cannot remove $node"
done
run_node n4
await "n4 links to n3" is_up n4 n3
# If n4 accepted the log of n3, it would be bound to that cluster.
ctl n3 cluster role n4 auto >/dev/null || fail "cannot set the role of n4 on n3"
await "n3 offers its log" grep -q 'too few members' "$work/n3.log"

run_node n1
run_node n2
await "n1 sees n4" is_up n1 n4
await "n4 sees n1" is_up n4 n1
await_within 20 "n4 has forgotten n3" forgets n4 n3
ctl n4 note n4 "back again" >/dev/null || fail "cannot add a note"
await "the members have the note" has n1 notes \
    'any(.notes[]; .text == "back again")'

# n4 must not announce the epoch of n3 when it becomes a member.
ctl n1 cluster role n4 auto >/dev/null || fail "cannot set the role of n4"
await "n4 is a voter" members n1 voter 3
await "n4 has the log" members n4 voter 3
no_match 'abandoning the local\|recovered cluster' "$work"/n[12].log ||
    fail "members abandoned their log for that of n3"
