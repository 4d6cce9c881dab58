# A network for the tests of several nodes, between library.sh and
# cluster-library.sh: each node is a machine of its own on one switch, on which
# what goes from one to another can be cut.

# A network of its own needs a name space, or root.
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -rn true 2>/dev/null || skip "no name space for a network here"
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -rn bash "$0" "$@"
fi

# lay_switch: first of all.
lay_switch() {
	{ ip link add switch type bridge && ip link set switch up &&
	    nft add table bridge cut &&
	    nft 'add chain bridge cut between { type filter hook forward priority 0; }'
	} 2>"$work/network" || skip \
	    "no network with a filter can be laid here: $(cat "$work/network")"
}

# lay NODE ADDRESS/BITS: a machine on the switch.
lay() {
	local place
	mkdir -p "$work/$1"
	unshare -n sleep 1000 &
	place=$!
	started="$started $place"
	echo "$place" >"$work/$1/place"
	apart() {
		! [ "/proc/$place/ns/net" -ef /proc/self/ns/net ]
	}
	await 30 "$1 has a network" apart
	ip link add "$1" type veth peer name eth0 netns "$place"
	ip link set "$1" master switch up
	at "$1" ip link set lo up
	# One of IPv6 is of use only once nobody else is found to have it.
	case $2 in
	*:*)	at "$1" ip address add "$2" dev eth0 nodad ;;
	*)	at "$1" ip address add "$2" dev eth0 ;;
	esac
	at "$1" ip link set eth0 up
}

# at NODE COMMAND...: there.
at() {
	local node=$1
	shift
	nsenter --net="/proc/$(cat "$work/$node/place")/ns/net" "$@"
}

# cut_off RULE...: what goes no more from one to another; nothing: all goes.
cut_off() {
	nft flush chain bridge cut between
	for rule; do
		nft "add rule bridge cut between $rule drop"
	done
}
