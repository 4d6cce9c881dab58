#!/bin/bash
# A removed member is force-recovered as its own cluster, and another node
# adopts its log.  When that node meets the original members, they must keep
# their log, because the later recovery is not part of their history.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

three_voters '  standbys: 0'
join_node n4 '  standbys: 0'
await_keys 4
await "n3 has the CA key" test -f "$work/n3/state/cluster/ca.key"
await "n4 knows the members" grep -q '"n3"' \
    "$work/n4/state/cluster/roster.json"
stop_node n4
stop_node n3
ctl n1 cluster remove n3 --force n3 >/dev/null || fail "cannot remove n3"
forgets() {
	no_match -q '"n3"' "$work/$1/state/cluster/roster.json"
}
for node in n1 n2; do
	await "$node has applied the change" forgets $node
done
# Stop them only now.  A lone member might never learn that the removal
# committed.
stop_node n1
stop_node n2

"$bin/droverctl" cluster recover n3 --yes --state-directory "$work/n3/state" \
    >"$work/out" 2>&1 || fail "cluster recover failed: $(cat "$work/out")"
run_node n3
await "n3 is the leader" has n3 cluster/status \
    'any(.members[]; .name == "n3" and .role == "leader")'
# Removing n1 and n2 is refused while the state still lists them as voters.
await "the state lists n3 as the only voter" has n3 nodes \
    '[.nodes[] | select(.role == "voter") | .name] == ["n3"]'
for node in n1 n2; do
	ctl n3 cluster remove $node --force $node >/dev/null ||
	    fail "cannot remove $node"
done
# Pretend that n4 accepted the log and CA key of n3 while the others were down.
cp -p "$work"/n3/state/cluster/{epoch,ca.key} "$work/n4/state/cluster/"
touch "$work/n4/state/cluster/seat"
# As a member of n3's cluster, n4 would forget n1 and n2 before contacting them.
stop_node n3
run_node n1
run_node n2
await_leader n1
run_node n4
await "the members reject the log of n4" \
    grep -q 'n4 has the log of a removed node' \
    "$work/n1.log" "$work/n2.log"
no_match 'abandoning the local log' "$work"/n[12].log ||
    fail "a valid log was abandoned"
ctl n1 note n2 "as ever" >/dev/null ||
    fail "the cluster rejects operator actions"
await "n2 has the note" has n2 notes 'any(.notes[]; .text == "as ever")'
