#!/bin/bash
# Every node accepts every request.  Commands are forwarded to the leader with
# the caller's identity, even during a leader change.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4
set -o pipefail

found_cluster
join_node n2
join_node n3
# n4 is a non-member node.
configure n4
line=$(ctl n1 cluster token --plain -r "a spare one" 2>/dev/null)
"$bin/droverd" join -s "$work/n4/state" -f "$work/n4/drover.conf" \
    "${line##* }" >"$work/n4.log" 2>&1 || fail "n4 cannot join"
run_node n4
await "n1 sees n4" has n1 nodes \
    '.nodes[] | select(.name == "n4") | .state == "up"'
for node in n1 n2 n3; do
	await "$node sees three voters" members "$node" voter 3
done

# A forwarded command is visible on the node that received it once it returns.
for node in n1 n2 n3 n4; do
	ctl "$node" note "$node" "by $node" >/dev/null ||
	    fail "$node: cannot add a note"
	has "$node" notes "any(.notes[]; .text == \"by $node\")" ||
	    fail "$node does not show its note"
	has "$node" notes '.age_ms >= 0' ||
	    fail "$node: the response lacks age_ms"
done
await "the audit log names n4" has n1 audit 'any(.audit[];
    .verb == "note.put" and (.origin | endswith(" at n4")))'

# A follower publishes consecutive entries in batches, but must store each one
# before it acknowledges it.
python3 "$tests/helpers/acts-in-a-row.py" "$work/n1" "$work/n2" "$work/n3" ||
    fail "an action was acknowledged before it was stored"

# Cluster accounts also work on a node that does not store them.
ctl n3 account put ann viewer >/dev/null
token=$(ctl n3 account token ann --expires 1h 2>/dev/null)
as_ann() {
	ask n4 "$@" -H "Authorization: Bearer $token" | jq .reply.number
}
[ "$(as_ann nodes)" = 1000 ] || fail "ann cannot list the nodes"
[ "$(as_ann notes)" = 1000 ] || fail "ann cannot list the notes"
[ "$(as_ann nodes/n1/undrain -X POST)" = 4043 ] ||
    fail "ann was allowed to undrain a node"
ctl n3 account revoke "$(cut -d- -f2 <<<"$token")" >/dev/null
[ "$(as_ann nodes)" = 4041 ] || fail "an invalidated token still works"

# Clients cannot use the routes that are reserved for nodes.
for path in authority join certificate caller; do
	method=POST
	[ "$path" != authority ] || method=GET
	ask n1 "cluster/$path" -X "$method" | jq -e '.reply.number == 4043' \
	    >/dev/null || fail "cluster/$path is not protected"
done

# Commands wait while the leader tries to transfer its leadership.  The attempt
# lasts for one election timeout, because n2 is frozen.
await "n1 is the leader" \
    output_has '^n1 is the leader$' ctl n3 cluster transfer n1
core=$(pgrep -P "$(pid_of_node n2)" -x drover-core)
kill -STOP "$core"
start transfer ctl n1 cluster transfer n2
transfer=$last
await "the transfer to start" has n1 audit \
    'any(.audit[]; .verb == "cluster.transfer" and .object == "node/n2")'
start forwarded ctl n3 note n3 "forwarded during a transfer"
ctl n1 note n1 "during a transfer" >/dev/null ||
    fail "the leader refused an action during a transfer"
wait "$last" || fail "a forwarded action failed during a transfer"
wait "$transfer" || true
kill -CONT "$core"

# No request fails when leadership is transferred or the leader is killed.  A
# transfer is abandoned if n2 stalls for one election timeout.  With a longer
# timeout, cluster-audit.sh checks that the first attempt succeeds.
await "n2 is the leader" \
    output_has '^n2 is the leader$' ctl n3 cluster transfer n2
ctl n3 cluster transfer n2 | finds -x 'n2 is the leader' ||
    fail "a transfer to the current leader failed"
await "n3 knows the new leader" has n3 cluster/status \
    'any(.members[]; .name == "n2" and .role == "leader")'
kill_node n2
ctl n4 note n4 "while it changes" >/dev/null ||
    fail "an action failed during a leader change"
ctl n3 note n3 "afterwards" >/dev/null || fail "n3: cannot add a note"
has n3 notes '[.notes[] | select(.text == "while it changes")] |
    length == 1' || fail "the note was not stored exactly once: $(ctl n3 notes)"

# Removal is permanent, and needs --force for a node that is in service.
! ctl n3 cluster remove n4 2>"$work/err" ||
    fail "cluster remove needed no confirmation"
grep -q '3030 IN_SERVICE' "$work/err" || fail "$(cat "$work/err")"
ctl n3 cluster remove n4 --force n4 -r "sold" >/dev/null ||
    fail "cannot remove n4"
refused() {
	! ctl n4 note n4 "still here"
}
await "n4 is refused" refused
