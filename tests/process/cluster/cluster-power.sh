#!/bin/bash
# The leader's host loses power, so its peers get no TCP reset.  They elect a
# new leader and mark the node down, and it rejoins when the host boots.  Then a
# host boots with a different address and rejoins.  No acknowledged action is
# lost.  cluster-moved.sh covers an address change on a running host.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
time_scale 4

# Let each node detect its address, as it would with DHCP.
add_hosts n1 n2 n3
for node in n1 n2 n3; do
	# A stalled process must not cause an election; a power-off must.
	configure "$node" '  election_timeout: 5s'
	sed -i '/^  address:/d; s/^  listen: "10.*/  listen: "0.0.0.0:7433"/' \
	    "$work/$node/drover.conf"
done
configure() {
	:
}
three_voters

# write_note NODE: commit a note through NODE and record it for check_members.
note_count=0
write_note() {
	note_count=$((note_count + 1))
	await "$1 commits a note" post_note "$1" "note-$note_count"
}
post_note() {
	local response
	response=$(ask "$1" notes -H 'Content-Type: application/json' \
	    -d "{\"object\":\"$1\",\"text\":\"$2\",\"request\":\"$2\"}") &&
	    [ "$(number_of "$response")" = 1000 ] &&
	    echo "$2 $(index_of "$response")" >>"$work/acked"
}

# has_new_leader NODE OLD_LEADER
has_new_leader() {
	see_leader "$1" && [ "$leading" != "$2" ]
}
is_down() {
	has "$1" nodes "any(.nodes[]; .name == \"$2\" and .state == \"down\")"
}

# rejoin NODE: boot its host and wait until the cluster is complete again.
rejoin() {
	local node
	power_on "$1"
	run_node "$1"
	await "$1 has the notes it missed" has "$1" notes \
	    ".notes | length == $note_count"
	write_note "$1"
	for node in $nodes; do
		await_within 90 "$node sees three nodes up" has "$node" nodes \
		    '[.nodes[] | select(.state == "up")] | length == 3'
		await_within 90 "$node sees three voters" \
		    members "$node" voter 3
	done
}

echo "the leader loses power"
write_note n1
await_leader n1
victim=$leading
survivors=${nodes/$victim/}
power_off "$victim"
for node in $survivors; do
	await "$node has a new leader" has_new_leader "$node" "$victim"
	await "$node marks $victim down" is_down "$node" "$victim"
	write_note "$node"
done
rejoin "$victim"

echo "a follower boots with a different address"
await_leader "$victim"
for node in $survivors; do
	[ "$node" = "$leading" ] || moved=$node
done
power_off "$moved"
write_note "$leading"
change_address "$moved" 10.77.0.50/24
rejoin "$moved"
for node in $nodes; do
	await "$node stores the new address of $moved" jq -e "any(.members[];
	    .name == \"$moved\" and .address == \"10.77.0.50:7433\")" \
	    "$work/$node/state/cluster/roster.json"
done
check_members $nodes
