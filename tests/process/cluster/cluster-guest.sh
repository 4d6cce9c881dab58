#!/bin/bash
# A compromised non-member node can act only as itself.  It cannot make members
# discard their log, run an operation or disclose secrets.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# A stall must not elect a leader that lacks the CA key and so refuses joins.
three_voters '  election_timeout: 5s'
configure n4
join n4 "$(invite n1 --plain)" ||
    fail "n4 cannot join: $(cat "$work/join.out")"

for node in $nodes; do
	await "$node knows n4" has "$node" nodes \
	    '.nodes | any(.name == "n4")'
	"$DROVER_BUILD/tests/cluster-guest" "$work/n4/state/cluster" "$node" \
	    "$(address_of "$node")" >"$work/guest.out" 2>"$work/guest.err" ||
	    fail "the guest got no responses from $node: $(cat "$work"/guest.*)"
	! grep -qs 'node.reboot' "$work/$node/state/effector/journal" ||
	    fail "$node accepted a step from n4"
	# All three requests get the reply 4043 ROLE.
	[ "$(grep -c ': 4043$' "$work/guest.out")" -eq 3 ] ||
	    fail \
	    "$node did not refuse all three requests: $(cat "$work/guest.out")"
done
for node in $nodes; do
	members "$node" voter 3 || fail "$node: $(ctl "$node" cluster)"
	no_match -q 'abandoning the local\|adopting the epoch' \
	    "$work/$node.log" ||
	    fail "$node abandoned its log"
done
has n1 accounts '.accounts == []' || fail "the guest created an account"
ctl n2 note n3 'as ever' >/dev/null ||
    fail "the cluster rejects operator actions"

# A non-member cannot replace a voter that is down by joining under its name.
stop_node n3
await "n3 is down" has n1 nodes \
    '.nodes[] | select(.name == "n3") | .state == "down"'
configure n9
sed -i 's/^  name: n9$/  name: n3/' "$work/n9/drover.conf"
join n9 "$(invite n1 --plain)" && fail "a non-member replaced the member n3"
grep -q 'is a Raft member; remove it first' "$work/join.out" ||
    fail "the refusal gives no reason: $(cat "$work/join.out")"
run_node n3
await "n3 is back" is_up n1 n3

# n3 is stolen with the CA key.  It can sign a certificate for any node, but
# does not have that node's private key.
run_node n4
await_keys 4
# The roster from the join has no index.  Once it has one, n4 is also listening.
await "n4 knows the key of n2" jq -e '.index > 0 and
    any(.members[]; .name == "n2" and .key != "")' \
    "$work/n4/state/cluster/roster.json"
await "n3 has the CA key" test -e "$work/n3/state/cluster/ca.key"
stop_node n3
ctl n1 cluster remove n3 --force n3 -r stolen >/dev/null ||
    fail "cluster remove failed"
number=$(ask n1 nodes | jq '.nodes[] | select(.name == "n2") | .joined')
for node in n1 n4; do
	rm -rf "$work/stolen"
	cp -r "$work/n3/state/cluster" "$work/stolen"
	"$DROVER_BUILD/tests/cluster-guest" "$work/stolen" "$node" \
	    "$(address_of "$node")" n2 "$number" >"$work/guest.out" \
	    2>"$work/guest.err" && fail "$node accepted n3 as n2"
	grep -q 'differs from its pinned key\|is not a node' "$work/guest.err" ||
	    fail "$node gives no reason: $(cat "$work/guest.err")"
done
