#!/bin/bash
# Replacing the CA does not interrupt the cluster.  A node that was offline
# during the change reconnects, and new nodes can join.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# The leader must not change even if it stalls for a few seconds.
three_voters '  election_timeout: 5s'
seat=--plain join_node n4
await_keys 4

# The CA key is lost, and one node is offline.
stop_node n3
rm -f "$work"/n[123]/state/cluster/ca.key
former=$(cat "$work/n1/state/cluster/ca.crt")
# shellcheck disable=SC2034	# for the client
nodes='n1 n2'
start_client a
invited=$(invite n1 --plain --uses 2)
ctl n2 cluster rekey >"$work/rekey.out" 2>&1 ||
    fail "cluster rekey failed: $(cat "$work/rekey.out")"
await "the earlier invitations are revoked" \
    has n2 cluster/invitations '.invitations == []'
has_other() {
	local node=$1 own="$work/$1/state/cluster"
	[ "$(cat "$own/ca.crt")" != "$former" ] &&
	    cmp -s "$own/ca.crt" "$work/n1/state/cluster/ca.crt" &&
	    openssl verify -CAfile "$own/ca.crt" "$own/node.pem" >/dev/null 2>&1
}
for node in n1 n2 n4; do
	await "$node has the new CA" has_other "$node"
done
acts_go_on
run_node n3
await "n3 comes back" is_up n1 n3
await "n3 has the new CA" has_other n3
for node in n1 n2 n3; do
	await "$node has the CA key" \
	    test -e "$work/$node/state/cluster/ca.key"
done

# A committed rekey is executed exactly once, even if the request is repeated or
# the first attempt fails.
fingerprint() {
	openssl x509 -noout -fingerprint -in "$work/$1/state/cluster/ca.crt"
}
# other_than FINGERPRINT: succeed if all nodes have the leader's CA and it
# differs from FINGERPRINT.
other_than() {
	local node
	for node in n1 n2 n3 n4; do
		[ "$(fingerprint "$node")" = "$(fingerprint "$leading")" ] &&
		    [ "$(fingerprint "$node")" != "$1" ] || return 1
	done
}
before=$(fingerprint n1)
ctl n1 cluster rekey --request again >"$work/rekey.out" 2>&1 ||
    fail "cluster rekey failed: $(cat "$work/rekey.out")"
await_leader n1
await "all nodes have the third CA" other_than "$before"
before=$(fingerprint n1)
ctl n1 cluster rekey --request again >"$work/rekey.out" 2>&1 ||
    fail "the repeated request failed: $(cat "$work/rekey.out")"
[ "$(fingerprint "$leading")" = "$before" ] ||
    fail "one request replaced the CA twice"
invite n1 --plain >/dev/null
mkdir "$work/$leading/state/cluster/ca.next"
! ctl n1 cluster rekey -r "a full disk" >"$work/rekey.out" 2>&1 ||
    fail "cluster rekey succeeded on a full disk"
[ "$(fingerprint "$leading")" = "$before" ] ||
    fail "the CA changed on a full disk"
rmdir "$work/$leading/state/cluster/ca.next"
await "the requested rekey completes" other_than "$before"
await "the earlier invitations are revoked" \
    has n1 cluster/invitations '.invitations == []'
has n1 'audit?object=cluster/test' \
    '[.audit[] | select(.verb == "cluster.rekey")] | length == 3' ||
    fail "unexpected audit log: $(ask n1 'audit?object=cluster/test')"

# A node that was removed before the rekey still recognizes the members' keys.
ctl "$leading" cluster remove n4 --force n4 >/dev/null ||
    fail "cannot remove n4"
ctl n1 cluster rekey >"$work/rekey.out" 2>&1 ||
    fail "cluster rekey failed after removing n4: $(cat "$work/rekey.out")"
stop_node n4
join n4 "$(invite "$leading" --plain)" ||
    fail "n4 cannot rejoin: $(cat "$work/join.out")"
run_node n4
await "n1 sees n4 again" is_up n1 n4
configure n5
! join n5 "$invited" || fail "n5 joined with an earlier invitation"
join n5 "$(invite n3 --plain)" ||
    fail "n5 cannot join: $(cat "$work/join.out")"
run_node n5
await "n1 sees n5" is_up n1 n5
stop_clients
check_members n1 n2 n3
