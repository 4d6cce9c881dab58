#!/bin/bash
# Nodes form a cluster.  Any node shows the whole cluster and accepts commands,
# which are applied once.  Only valid tokens admit a node, and a removed node
# stays out until it joins with a new token.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# refused TEXT TOKEN: joining n9 must fail with a one-line message.
refused() {
	local status=0
	join n9 "$2" || status=$?
	[ "$status" -ne 0 ] || fail "the join was accepted: $1"
	[ "$(wc -l <"$work/join.out")" -eq 1 ] &&
	    grep -q "$1" "$work/join.out" ||
	    fail "expected one line with $1: $(cat "$work/join.out")"
}

# The election timeout is so long that it never expires during the test.
patient='  election_timeout: 20s'
found_cluster "$patient"
join_node n2 "$patient"

# Use n2 before the slow search below, because its core restarts with an empty
# state when it becomes a standby.
configure n9
revoked=$(invite n2)
refused 'incomplete or corrupt' "${revoked}x"
ctl n2 cluster revoke "$(ctl n2 -j cluster tokens |
    jq -r '.invitations[-1].id')" >/dev/null ||
    fail "cannot revoke the invitation"
refused 'refused the join: the invitation is invalid' "$revoked"

# An invitation is displayed once, even if its request is repeated.
shown=$(invite n2 --request once)
[ -n "$shown" ] || fail "no invitation: $(cat "$work/invite.err")"
ctl n2 -j cluster token --request once >"$work/later.log" || true
jq -e '.repeated and (has("token") or has("command") | not)' \
    "$work/later.log" || fail "unexpected repetition: $(cat "$work/later.log")"
id=$(jq -r .id "$work/later.log")
for verb in 'cluster tokens' audit events; do
	# shellcheck disable=SC2086 # a verb can have two words
	ctl n1 -j $verb
done >>"$work/later.log"
! LC_ALL=C grep -raE -D skip "drover1\.|$id-[0-9a-f]{64}" "$work/later.log" \
    "$work"/n[12].log "$work"/n[12]/state || fail "the invitation was kept"
ctl n1 cluster revoke "$id" >/dev/null || fail "cannot revoke the invitation"

expired=$(invite n1 --expires 1s)
await_within 20 "no invitation is left" has n1 cluster/invitations \
    '.invitations == []'
refused 'refused the join: the invitation has expired' "$expired"
await "there is one voter and one standby" members n2 standby 1
members n2 voter 1 || fail "expected one voter: $(ctl n2 cluster)"

used=$(invite n2)
configure n3 "$patient"
join n3 "$used" || fail "n3 cannot join: $(cat "$work/join.out")"
run_node n3
refused 'refused the join: the invitation' "$used"
for node in n1 n2 n3; do
	await "$node sees three voters" members "$node" voter 3
done

# Add a non-member node.
configure n4 "$patient"
join n4 "$(invite n3 --plain)" || fail "n4 cannot join"
run_node n4
nodes='n1 n2 n3 n4'
await "n1 sees n4" is_up n1 n4

# The administrator of a non-member needs an account to act on other nodes.
me=$(id -un)
ctl n4 note n4 'at home' >/dev/null || fail "n4 cannot add a note on itself"
ctl n4 note n3 'from abroad' 2>"$work/n4.err" && fail "a user of n4 acted on n3"
grep -q "users of n4 can act only there.* account put $me@n4" "$work/n4.err" ||
    fail "the refusal gives no remedy: $(cat "$work/n4.err")"
ctl n4 backup "$work/n4.db" >/dev/null 2>&1 &&
    fail "n4 downloaded a backup, which has all hashes"
ctl n1 account put ann operator >/dev/null || fail "account put failed"
(umask 077 && ctl n1 account token ann --expires 1h >"$work/ann" 2>/dev/null)
ctl n4 --token-file "$work/ann" note n3 'by a token' >/dev/null ||
    fail "a token does not work on n4"
ctl n1 account put "$me@n4" operator >/dev/null || fail "account put failed"
for node in $nodes; do
	for other in $nodes; do
		await "$node sees $other" is_up "$node" "$other"
	done
	ctl "$node" note n3 "told to $node" >/dev/null ||
	    fail "cannot add a note through $node"
done
for node in $nodes; do
	has n4 notes "[.notes[] | select(.text == \"told to $node\")] |
	    length == 1" ||
	    fail "the note from $node is missing: $(ctl n4 notes)"
	origin="uid $(id -u) at $node"
	actor=$me
	[ "$node" != n4 ] || actor=$me@n4
	[ "$node" != "$(leader n4)" ] || origin="uid $(id -u)"
	has n4 'audit?limit=20' "[.audit[] | select(.new == \"told to $node\"
	    and .actor == \"$actor\" and .origin == \"$origin\")] |
	    length == 1" ||
	    fail "wrong actor or origin for $node: $(ctl n4 audit)"
done

# A removed node is locked out, and can only return with a new token.
ctl n1 account put "$me@n4" admin >/dev/null || fail "account put failed"
ctl n4 key put theirs >/dev/null 2>&1 || fail "cannot create a key on n4"
# n2 lists the remaining accounts and keys from its own state, which lags behind
# the leader's.
await "n2 has the key" has n2 keys 'any(.keys[]; .name == "theirs")'
ctl n2 cluster remove n4 --force n4 -r 'no more' >/dev/null \
    2>"$work/left.err" || fail "cluster remove failed"
grep -qx "    droverctl account remove $me@n4" "$work/left.err" &&
    grep -qx '    droverctl key revoke theirs' "$work/left.err" ||
    fail "the account and key of n4 are not listed: $(cat "$work/left.err")"
out_of_it() {
	! is_up n1 n4 && ! ctl n4 note n3 'from outside' 2>"$work/n4.err"
}
await "n4 is refused" out_of_it
await "n4 is no longer listed" has n1 nodes '.nodes | length == 3'
stop_node n4
: >"$work/n4.log"
run_node n4
await "n4 logs that it was removed" grep -q \
    'removed from the cluster' "$work/n4.log"
out_of_it || fail "n4 was accepted again"
stop_node n4
join n4 "$(invite n1 --plain)" ||
    fail "n4 cannot rejoin: $(cat "$work/join.out")"
run_node n4
await "n4 is back" is_up n1 n4
ctl n4 note n3 'from within' >/dev/null 2>&1 &&
    fail "a new n4 inherited the rights of the old one"
ctl n1 account put "$me@n4" admin >/dev/null ||
    fail "the second account put failed"
ctl n4 note n3 'from within' >/dev/null || fail "the new n4 rejects its admin"

# A leader that stops cleanly hands over at once, and no command is lost.
start_client a
start_client b
acts_go_on
await_leader n4
former=$leading
nodes=$(tr ' ' '\n' <<<"$nodes" | grep -vx "$former" | xargs)
another_leads() {
	local now
	now=$(leader n4)
	[ -n "$now" ] && [ "$now" != "$former" ]
}
kill -TERM "$(pid_of_node "$former")"
# Only a handover can meet this deadline: it is half the election timeout.
await_within 10 "another node is the leader" another_leads
await "$former exits" ended "$(pid_of_node "$former")"
acts_go_on
run_node "$former"
await "$former is back" is_up n4 "$former"
stop_clients
check_members n1 n2 n3
"$DROVER_SOURCE/tests/check/mutants" --nodes "$work"/n[12]/state \
    >"$work/mutants.out" || fail "$(cat "$work/mutants.out")"
