#!/bin/bash
# One host changes its address, and another node is configured with a new
# address.  Other nodes and new join tokens pick up both changes without a
# restart.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"

# Let the node detect its own address.
unconfigured() {
	configure "$1"
	sed -i '/^  address:/d; s/^  listen: "10.*/  listen: "0.0.0.0:7433"/' \
	    "$work/$1/drover.conf"
}

for node in n1 n2 n3; do
	add_host "$node"
	unconfigured "$node"
done
configure() {
	:
}
found_cluster
join_node n2
seat=--plain join_node n3
await "n2 is a standby" members n1 standby 1
# The core of n2 restarts when it becomes a member.  Wait for the new one.
await "n2 has the log" members n2 standby 1
cores() {
	local node
	for node in n1 n2 n3; do
		pgrep -P "$(pid_of_node "$node")" -x drover-core
	done
}
before=$(cores)

# knows NODE OTHER ADDRESS: succeed if the stored roster has that address.
knows() {
	jq -e ".members[] | select(.name == \"$2\") | .address == \"$3:7433\"" \
	    "$work/$1/state/cluster/roster.json"
}
# tells NODE ADDRESS...: succeed if a token from NODE contains these addresses.
tells() {
	local text node=$1 address
	shift
	text=$(invite "$node" | cut -d. -f2 | tr -- '-_' '+/')
	text=$(base64 -d 2>/dev/null <<<"$text===" | tr -d '\0')
	for address; do
		[[ $text == *"$address"* ]] || return 1
	done
}

echo "n2 moves"
on_host n2 ip link add docker0 type veth peer name inside
on_host n2 ip address add 172.17.0.1/16 dev docker0
on_host n2 ip link set docker0 up
change_address n2 10.77.0.12/24
for node in n1 n2 n3; do
	await "$node has the new address of n2" knows "$node" n2 10.77.0.12
done
await "n1 sees n2" is_up n1 n2
# Other nodes could not reach n2 at the address of docker0.
no_match 'changed to 172.17' "$work/n2.log" ||
    fail "n2 advertised the address of docker0"
tells n1 10.77.0.1: 10.77.0.12: || fail "a token has the old address"

echo "n1, which leads, is given another address"
on_host n1 ip address add 10.77.0.11/24 dev eth0
sed -i 's/^  name: n1/&\n  address: 10.77.0.11/' "$work/n1/drover.conf"
ctl n1 config reload >"$work/reload" || fail "$(cat "$work/reload")"
for node in n1 n2 n3; do
	await "$node has the new address of n1" knows "$node" n1 10.77.0.11
done
tells n1 10.77.0.11: 10.77.0.12: || fail "a token has the old address"
[ "$(cores)" = "$before" ] || fail "a core was restarted"
