#!/bin/bash
# Undo a forced recovery as drover-quorum-lost(7) describes.  The voters that
# were presumed lost continue with all data.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

three_voters
ctl n1 note n1 "before" >/dev/null || fail "cannot add a note"
for node in $nodes; do
	await "$node has the note" has "$node" notes \
	    'any(.notes[]; .text == "before")'
done
for node in $nodes; do
	stop_node "$node"
done
ctl n1 cluster recover n1 --state-directory "$work/n1/state" --yes \
    >"$work/recover.out" 2>&1 || fail "$(cat "$work/recover.out")"
run_node n1
await "n1 is the only voter" members n1 voter 1
knows_nobody() {
	no_match -q '"n[23]"' "$work/n1/state/cluster/roster.json"
}
await "n1 knows no other member" knows_nobody
stop_node n1

cd "$work/n1/state" || fail "no state directory"
mkdir undone
mv cluster/log cluster/epoch cluster/roster.json state.db* undone
mv cluster/log.forsaken.1 cluster/log
cd "$work" || fail "no $work"
for node in $nodes; do
	run_node "$node"
done
for node in $nodes; do
	await "$node sees three voters" members "$node" voter 3
	# n1 may become the leader before its state is rebuilt, and refuses
	# commands until then.
	await "$node has loaded its state" \
	    has "$node" notes '.reply.number == 1000'
done
await_leader n2
ctl n3 note n3 "after" >/dev/null || fail "the cluster rejects operator actions"
for node in $nodes; do
	await "$node has both notes" has "$node" notes \
	    '[.notes[].text] | contains(["before", "after"])'
done
