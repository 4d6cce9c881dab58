#!/bin/bash
# A node is identified by its certificate.  The cluster recovers when a node is
# renamed, when its address appears late, and when hosts exchange addresses.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
time_scale 4
# shellcheck disable=SC2034 # The cluster library reads this.
collect_interval=1s

is_registered() {
	has n1 cluster/status '.state.feature_level >= 5' &&
	    has n1 audit "any(.audit[]; .verb == \"node.register\" and
	    .object == \"node/$1\")"
}

add_hosts n1 n2 n3
echo "n1 is renamed before it creates the cluster"
configure n1
sed -i 's/^  name: n1/  name: debian/' "$work/n1/drover.conf"
run_node n1
await "the node is registered" is_registered debian
stop_node n1
configure n1
run_node n1
await "the new name is registered" is_registered n1
ctl n1 cluster init test
await "n1 has its certificate" has n1 cluster/status \
    '.members[0].certificate > 0'
await "the old name is removed" ctl n1 cluster remove debian --force debian
join_node n2
join_node n3
for node in n1 n2 n3; do
	await "$node sees three voters" members $node voter 3
done

echo "n2 is renamed"
stop_node n2
await "n2 is down" has n1 nodes \
    '.nodes[] | select(.name == "n2") | .state == "down"'
sed -i 's/^  name: n2/  name: gpu2/' "$work/n2/drover.conf"
run_node n2
await "n2 is back" is_up n1 n2
await "n2 has kept its name" has n2 nodes \
    '[.nodes[] | select(.here == "yes") | .name] == ["n2"]'
grep -q 'name n2 from the cluster certificate instead of gpu2' "$work/n2.log" ||
    fail "the ignored name is not logged"

echo "the address on which n3 listens appears late"
stop_node n3
sed -i 's/10.77.0.3/10.77.0.13/' "$work/n3/drover.conf"
echo 'api: {listen: "10.77.0.13:7435"}' >>"$work/n3/drover.conf"
run_node n3
for port in 7433 7435; do
	await "a fault names port $port" output_has "10.77.0.13:$port" \
	    fault_text n1 listen.failed
done
on_host n3 ip address add 10.77.0.13/24 dev eth0
for port in 7433 7435; do
	await "port $port is open" on_host n1 \
	    bash -c "</dev/tcp/10.77.0.13/$port"
done
await "the faults end" fault_is_over n1 listen.failed

# reboot_at A B: n1 and n2 return from a power cut at 10.77.0.A and 10.77.0.B.
reboot_at() {
	local node
	power_off n1
	power_off n2
	change_address n1 "10.77.0.$1/24"
	change_address n2 "10.77.0.$2/24"
	for node in n1 n2; do
		forget_address $node
		power_on $node
		run_node $node
	done
	for node in n1 n2; do
		await "$node has committed the new addresses" jq -e \
		    "[.members[:2][].address] ==
		    [\"10.77.0.$1:7433\", \"10.77.0.$2:7433\"]" \
		    "$work/$node/state/cluster/roster.json"
	done
}
power_off n3
echo "n1 and n2 exchange their addresses"
reboot_at 2 1
echo "n1 gets a new address, and n2 gets that of n3"
reboot_at 21 13
