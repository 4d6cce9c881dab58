#!/bin/bash
# Repeated joins with an invalid token cannot flood the Raft log or the audit
# log.  One refusal per address is recorded, and after several the address is
# blocked.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

found_cluster
configure n2
configure n3
# A distinctive name makes it possible to find the node in the Raft log.
sed -i 's/^  name: n3$/  name: uninvited/' "$work/n3/drover.conf"
token=$(invite n1 --uses 2)
revoked=$(invite n1)
ctl n1 cluster revoke "$(sed -n 's/.*cluster revoke \([0-9a-f]*\)$/\1/p' \
    "$work/invite.err")" >"$work/revoked"

# refused TEXT: joining n3 with the revoked token must fail with TEXT.
refused() {
	! join n3 "$revoked" || fail 'a revoked token was accepted'
	grep -q "$1" "$work/join.out" || fail "not '$1': $(cat "$work/join.out")"
}
# Count the mentions of the refused node in the Raft log.  The log index would
# not do, because the leader appends unrelated entries at any time.
entries() {
	cat "$work"/n1/state/cluster/log/* | grep -ao uninvited | wc -l
}
# rows: count the audit entries for joins.
rows() {
	ask n1 audit | jq '[.audit[] | select(.verb == "node.join")] | length'
}

refused 'the invitation is invalid'
await "the refusal is in the audit log" has n1 audit \
    'any(.audit[]; .verb == "node.join")'
before=$(entries)
[ "$before" -gt 0 ] || fail "the first refusal is not in the Raft log"
for _ in 1 2 3; do
	refused 'the invitation is invalid'
done
[ "$(entries)" = "$before" ] || fail "the log grew: $before, $(entries)"
[ "$(rows)" = 1 ] || fail "unexpected audit log: $(ask n1 audit)"

# A valid token is accepted at once until the limit is exceeded.
join n2 "$token" ||
    fail "a valid invitation was refused: $(cat "$work/join.out")"
refused 'the invitation is invalid'
has n1 events '[.events[] | select(.kind == "api.guesses")] | length == 1' ||
    fail "no api.guesses event: $(ask n1 events)"
refused 'too many requests; try again later: this address has sent too many'
! join n3 "$token" || fail 'the address was not blocked'
[ "$(rows)" = 2 ] || fail "unexpected audit log: $(ask n1 audit)"
