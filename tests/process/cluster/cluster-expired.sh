#!/bin/bash
# Nodes whose certificates have expired or come from another CA are still
# recognized by their keys.  They reconnect and get new certificates.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

three_voters
seat=--plain join_node n4
await_keys 4
keys=$(ask n1 nodes | jq -c '[.nodes[].key] | sort')

# All nodes except n1 were offline until their certificates expired.
for node in n2 n3 n4; do
	stop_node "$node"
	recertify "$node" "$work/n1/state/cluster" -60
done
for node in n2 n3 n4; do
	run_node "$node"
done
for node in n2 n3 n4; do
	await "n1 sees $node" is_up n1 "$node"
	await "$node has a new certificate" is_good_for "$node" 86400
done
await_leader n2
ctl n2 note n3 "back again" >/dev/null ||
    fail "the cluster rejects operator actions"

# The leader lacks the CA key, as a new member would.
for node in n1 n2 n3; do
	await "$node has the CA key" \
	    test -e "$work/$node/state/cluster/ca.key"
done
stop_node n4
recertify n4 "$work/n1/state/cluster" -60
await_leader n1
rm -f "$work/$leading/state/cluster/ca.key"
run_node n4
await "another member renews the certificate of n4" is_good_for n4 86400

# The certificate comes from an unknown CA.
stop_node n4
recertify n4 "$work/foreign" 864000
run_node n4
await "n1 sees n4 after the CA has changed" is_up n1 n4
[ "$(ask n1 nodes | jq -c '[.nodes[].key] | sort')" = "$keys" ] ||
    fail "a key has changed"
