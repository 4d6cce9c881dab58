#!/bin/bash
# Mishaps between the nodes of a cluster.  Each opens a fault that names the
# cause, and that ends without traffic.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
. "$tests/lib/mishap-library.sh"
time_scale 5
# shellcheck disable=SC2034 # for cluster-library.sh
collect_interval=1s

add_hosts n1 n2 n3
for i in 1 2 3; do
	mock_on n$i b00$i 8000 -m model$i:latest
done
three_voters "$(mishap_lines 8000)"
await "a response from n2" infer n1 model2

echo "a firewall blocks the router of n2"
drop_packets "ip daddr $(ip_of n2) tcp dport 7434"
check_invariant n1 model2
await_report n1 peer.unreachable "router of n2 at $(ip_of n2):7434"
drop_packets
await_end n1 "$outage_classes"

echo "the core of n3 hangs, but its router serves the only replica"
await "a response from n3" infer n1 model3
core=$(child_of n3 core)
kill -STOP "$(pid_of_node n3)" "$core"
serves_until_down() {
	infer n1 model3 || : >"$work/failed"
	is_reported n1 'node.(down|isolated)'
}
await_within 120 "n3 to be declared down" serves_until_down
[ ! -e "$work/failed" ] && infer n1 model3 || fail "a hung core failed a request"
kill -CONT "$core" "$(pid_of_node n3)"
await_end n1 "$outage_classes"

echo "the path to n2 loses large packets"
drop_packets "ip daddr $(ip_of n2) ip length > 1300" \
    "ip saddr $(ip_of n2) ip length > 1300"
await_report n1 net.mtu 'packets of 1500 bytes from n. to n. are lost'
check_invariant n1 model2
doctor_of n1 >"$work/doctor.log" || true
grep -q 'MTU black hole: .* to n2' "$work/doctor.log" || fail "no cause named"
no_match -q 'the clock of' "$work/doctor.log" || fail "doctor blames the clock"
drop_packets
await_end n1 "$outage_classes"

echo "the state directory of a voter becomes read-only"
on_host n3 mount --bind -o ro "$work/n3/state" "$work/n3/state"
kill_core n3
await_report n1 state.unwritable 'cannot write'
infer n3 model3 || fail "n3 does not serve"
on_host n3 umount -l "$work/n3/state"
await_end n1 state.unwritable

echo "the runtime directory of n2 is removed"
await_end n1 "$outage_classes"
# The old router cannot enter the new directory, and is replaced.
# shellcheck disable=SC2034 # for library.sh
calls_expected="access to $work/n2/run"
mv "$work/n2/run" "$work/n2/removed"
rm -r "$work/n2/removed"
check_invariant n1 model2
await_within 120 "a new runtime directory" has n2 version .reply

echo "n2 and n3 swap their addresses"
change_address n2 10.77.0.3/24
change_address n3 10.77.0.2/24
for node in n2 n3; do
	stop_node $node
	configure $node "$(mishap_lines 8000)"
	run_node $node
done
for node in $nodes; do
	on_host "$node" ip neighbour flush all
done
check_invariant n1 model2
check_invariant n1 model3
