#!/bin/bash
# On IPv6-only hosts without any address configuration, a cluster can be created
# and other nodes can join and connect.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
time_scale 4

for node in n1 n2 n3; do
	add_host "$node" "fd77::${node#n}/64"
	configure "$node"
	sed -i '/^  address:/d; /^cluster:/d; /^  listen: "\[/d' \
	    "$work/$node/drover.conf"
done
configure() {
	:
}
three_voters
await "n2 knows the members' addresses" jq -e '[.members[].address] | sort ==
    ["[fd77::1]:7433", "[fd77::2]:7433", "[fd77::3]:7433"]' \
    "$work/n2/state/cluster/roster.json"
ctl n3 note n3 "over IPv6" >"$work/out" 2>&1 || fail "$(cat "$work/out")"
await "n2 sees all nodes" has n2 nodes \
    '[.nodes[] | select(.state == "up")] | length == 3'
