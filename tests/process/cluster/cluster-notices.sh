#!/bin/bash
# Refused commands, backups and transfers of the CA key are recorded in the
# audit log, and raise at most one event per minute each.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

# The leader counts the refusals, so a stall must not change the leader.
three_voters '  election_timeout: 5s'
ctl n1 account put ann operator >"$work/put" || fail "cannot create an account"
token=$(ctl n1 account token ann --expires 1h 2>"$work/advice") ||
    fail "cannot create a token: $(cat "$work/advice")"

# told KIND PATTERN: count the matching events on all nodes.
told() {
	local node
	for node in $nodes; do
		ask "$node" 'events?limit=1000' | jq ".events[] |
		    select(.kind == \"$1\" and (.text | test(\"$2\"))) |
		    .time_ns"
	done | sort -u | wc -l
}
is_told() {
	[ "$(told "$1" "$2")" -gt 0 ]
}

for node in $nodes; do
	await "$node knows the token" has "$node" accounts \
	    '.tokens | length == 1'
done

# Every node refuses the command.
for node in $nodes $nodes; do
	[ "$(ask "$node" accounts/bo -X PUT -H "Authorization: Bearer $token" \
	    -H 'Content-Type: application/json' -d '{"role": "admin"}' |
	    jq .reply.number)" = 4043 ] ||
	    fail "$node lets an operator create accounts"
done
refusal='^ann \\(.*\\) asked for account.put bo, which needs the role admin$'
await 'the refusal to be reported' is_told api.refused "$refusal"
refused='[.audit[] | select(.verb == "account.put" and .reply == 4043 and
    .actor == "ann" and .object == "account/bo")] | length'
# The audit entry is written after the response.
await 'the refusal to be in the audit log' has n2 audit "$refused >= 1"
has n2 audit "$refused <= 3" || fail "unexpected audit log: $(ask n2 audit)"
has n1 accounts '[.accounts[].name] == ["ann"]' || fail "unexpected accounts"

for _ in 1 2; do
	ctl n2 backup "$work/backup" --overwrite >"$work/taken" ||
	    fail "backup failed: $(cat "$work/taken")"
done
await 'the backup to be reported' \
    is_told backup.taken '^[^ ]+ \\(uid [0-9]+\\)$'
[ "$(told backup.taken .)" = 1 ] ||
    fail "the backup was not reported exactly once"
# A member requests the key every ten seconds.
await_within 30 'the holders of the CA key to be reported' \
    is_told authority.given '^drover/n[23] received the key of'

# The entries also reach the followers.
for node in $nodes; do
	await "the backup is in the audit log of $node" has "$node" audit \
	    "any(.audit[]; .verb == \"backup.taken\" and
	    .object == \"node/n2\" and .actor == \"$(id -un)\")"
	await "$node has audited the holders of the CA key" has "$node" \
	    audit '[.audit[] | select(.verb == "authority.given" and
	    (.actor | startswith("drover/"))) | .new] | unique ==
	    ["drover/n2", "drover/n3"]'
done
