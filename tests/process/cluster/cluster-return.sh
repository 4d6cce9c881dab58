#!/bin/bash
# A member and a non-member return with certificates that are months old.  They
# renew them, and nothing reports the old ones.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
command -v openssl >/dev/null || skip "openssl is not installed"

time_scale 10
found_cluster
join_node n2
seat=--plain join_node n3
await "n2 is a standby" members n1 standby 1
await_keys 3
stop_node n2
stop_node n3
recertify n2 "$work/n1/state/cluster" $((-100 * 86400))
recertify n3 "$work/n1/state/cluster" $((-100 * 86400))
run_node n2
run_node n3

for node in n2 n3; do
	await "$node renews its certificate" is_good_for $node 864000
	await "$node is up" is_up n1 $node
done
for node in n1 n2 n3; do
	await "$node shows the new certificate" has $node cluster/status \
	    '.members | length == 2 and all(.certificate > now * 1e9)'
done
has n1 faults 'all(.faults[]; .device != "cluster/node.pem")' ||
    fail "an old certificate became a fault: $(ctl n1 faults)"
