#!/bin/bash
# When two of three voters are lost permanently, an operator can force the third
# to continue with all its data, and other nodes can join it.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
set -o pipefail

found_cluster
join_node n2
join_node n3
await "there are three voters" members n1 voter 3
# The audit check below needs the state, not only Raft, to list them as voters.
await "the state of n3 lists three voters" has n3 nodes \
    '[.nodes[] | select(.role == "voter")] | length == 3'
await "n3 has the CA key" test -f "$work/n3/state/cluster/ca.key"
ctl n3 note n3 "before" >/dev/null || fail "cannot add a note"
await "n3 has the note" has n3 notes 'any(.notes[]; .text == "before")'
kill_node n1
kill_node n2
! ctl n3 note n3 "without a majority" 2>"$work/err" ||
    fail "an action succeeded without a majority"
grep -qE '500[126] ' "$work/err" || fail "$(cat "$work/err")"
stop_node n3

recover() {
	"$bin/droverctl" cluster recover "$@" \
	    --state-directory "$work/n3/state" >"$work/out" 2>"$work/err"
}
recover || fail "cluster recover failed without --yes: $(cat "$work/err")"
[ "$(grep -c '^  voter ' "$work/out")" = 3 ] || fail "$(cat "$work/out")"
recover n3 --yes || fail "cluster recover failed: $(cat "$work/err")"
run_node n3
await "n3 is the leader" has n3 cluster/status \
    'any(.members[]; .name == "n3" and .role == "leader")'
await "the state lists n3 as the only voter" has n3 audit \
    '[.audit[] | select(.verb == "node.register" and
    (.old | startswith("voter")) and (.new | startswith("plain")))] |
    length == 2'
has n3 notes 'any(.notes[]; .text == "before")' || fail "a note was lost"
ctl n3 cluster remove n1 --force n1 >/dev/null || fail "cannot remove n1"
ctl n3 cluster remove n2 --force n2 >/dev/null || fail "cannot remove n2"

# Add a replacement for the lost nodes.
configure n4
line=$(ctl n3 cluster token 2>/dev/null)
"$bin/droverd" join -s "$work/n4/state" -f "$work/n4/drover.conf" \
    "${line##* }" >"$work/n4.log" 2>&1 || fail "n4 cannot join"
run_node n4
await "n4 has the log" has n4 notes 'any(.notes[]; .text == "before")'
await "n4 is a standby" members n3 standby 1

# A removed node returns with its old log.  It reports its removal and can join
# like a new node.
says_so() {
	ctl n1 cluster | finds 'n1 was removed from the cluster; run "droverd join"'
}
run_node n1
await "n1 reports that it was removed" says_so
stop_node n1
join n1 "$(invite n3)" || fail "n1 cannot join: $(cat "$work/join.out")"
run_node n1
await "n1 is back" is_up n3 n1
await "there are three voters again" members n3 voter 3
