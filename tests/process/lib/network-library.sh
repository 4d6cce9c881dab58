# Hosts on a private network, for tests that need more than loopback.
#
# Source this file directly after library.sh.  It restarts the test in new user
# and network namespaces, so no packet can reach the real network and every
# port is free.  It also sources cluster-library.sh: a node runs on the host of
# the same name, and run_node, join and configure use that host and its address.
#
# Each host has its own network stack and boot id, and one interface, eth0, on
# a common switch.  Hosts share the file system and the process ids, so ctl,
# ask and kill work from the test's shell.  That shell has no address: use
# on_host for anything that needs TCP.  Call the functions that add a host or
# switch its power from the main shell, not from a subshell.

if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -rn true 2>/dev/null || skip "cannot create a network namespace"
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -rn bash "$0" "$@"
fi
"$tests/helpers/small-tcp-tables"
. "$tests/lib/cluster-library.sh"

# The switch has one port for each host, named after the host.
create_switch() {
	ip link add switch type bridge && ip link set switch up &&
	    nft -f - <<-'END'
	table bridge switch {
		set cut_hosts { type ifname; }
		set cut_pairs { type ifname . ifname; }
		chain links {
			type filter hook forward priority 0;
			iifname @cut_hosts drop
			oifname @cut_hosts drop
			iifname . oifname @cut_pairs drop
		}
		chain packets {
			type filter hook forward priority 1;
		}
	}
	END
}
create_switch 2>"$work/switch.err" ||
    skip "cannot create a bridge with a filter: $(cat "$work/switch.err")"
host_count=0

# add_host HOST [ADDRESS/BITS]
# Create a host and power it on.  The address is IPv4 or IPv6; the default for
# host nN is 10.77.0.N/24.
add_host() {
	mkdir -p "$work/$1"
	echo "${2:-10.77.0.${1#n}/24}" >"$work/$1/address"
	# The MAC address survives a power cycle, as peers' ARP caches expect.
	host_count=$((host_count + 1))
	printf '02:00:00:00:00:%02x\n' $host_count >"$work/$1/mac"
	power_on "$1"
}

# add_hosts HOST...
# Create several hosts with their default addresses.
add_hosts() {
	local host
	for host; do
		add_host "$host"
	done
}

# power_on HOST
# Boot a host with a fresh network stack, a new boot id and no runtime
# directory.  It keeps its address and its other files.  No program is started;
# call run_node for droverd.
power_on() {
	local host=$1 directory=$work/$1 holder
	[ ! -e "$directory/place" ] || fail "cannot power on $host: already on"
	rm -rf "$directory/run" "$directory/booted"
	cat /proc/sys/kernel/random/uuid >"$directory/boot_id"
	# This process keeps the host's namespaces alive.
	unshare --net --mount sh -c '
	    mount --bind "$1/boot_id" /proc/sys/kernel/random/boot_id &&
	    : >"$1/booted" && exec sleep infinity' sh "$directory" &
	holder=$!
	started="$started $holder"
	await "$host has booted" test -e "$directory/booted"
	echo "$holder" >"$directory/place"
	ip link add "$host" type veth peer name eth0 \
	    address "$(<"$directory/mac")" netns "$holder"
	ip link set "$host" master switch up
	on_host "$host" ip link set lo up
	assign_address "$host"
	on_host "$host" ip link set eth0 up
}

# power_off HOST
# Disconnect a host, then kill all its processes and discard its sockets.
# Peers receive no FIN and no reset; their connections stay established until
# they time out, or send something after power_on.  Unlike a real power cut,
# this does not lose file data that was written but not synced.
power_off() {
	local host=$1 holder
	[ -e "$work/$host/place" ] || fail "cannot power off $host: already off"
	holder=$(<"$work/$host/place")
	ip link set "$host" nomaster
	await "all processes of $host have exited" kill_processes "$holder"
	ip link delete "$host"
	rm "$work/$host/place"
	kill -KILL "$holder"
	wait "$holder" 2>/dev/null || true
}

# kill_processes HOLDER
# Kill every other process in the network namespace of process HOLDER.
# Succeeds only if none was left.
kill_processes() {
	local thread pids=()
	for thread in /proc/[0-9]*/task/[0-9]*; do
		[ "$thread/ns/net" -ef "/proc/$1/ns/net" ] || continue
		thread=${thread#/proc/}
		[ "${thread%%/*}" = "$1" ] || pids+=("${thread%%/*}")
	done
	[ ${#pids[@]} -gt 0 ] || return 0
	# Stop them all first, so that none can react to the death of another.
	kill -STOP "${pids[@]}" || true
	kill -KILL "${pids[@]}" || true
	return 1
}

# cut_link HOST [OTHER]
# Silently drop all frames to and from HOST, or only those between HOST and
# OTHER.  Processes keep running and eth0 keeps its carrier.  The cut lasts
# across a power cycle.
cut_link() {
	update_cuts add "$@"
}

# restore_link HOST [OTHER]
# Undo the cut_link call that had the same arguments.
restore_link() {
	update_cuts delete "$@"
}

update_cuts() {
	if [ $# -eq 2 ]; then
		nft "$1 element bridge switch cut_hosts { \"$2\" }"
	else
		nft "$1 element bridge switch cut_pairs {" \
		    "\"$2\" . \"$3\", \"$3\" . \"$2\" }"
	fi
}

# drop_packets [MATCH...]
# Drop the packets that match any of these nftables expressions, such as
# "ip saddr 10.77.0.2" or "numgen random mod 100 < 10".  Each call replaces the
# previous list, so a call without arguments clears it.
drop_packets() {
	local match
	{
		echo "flush chain bridge switch packets"
		for match; do
			echo "add rule bridge switch packets $match drop"
		done
	} | nft -f -
}

# change_address HOST ADDRESS/BITS
# Replace the address of a host, at once or, if it is off, at the next
# power_on.  Processes keep running and configuration files are not changed.
change_address() {
	local previous
	previous=$(<"$work/$1/address")
	echo "$2" >"$work/$1/address"
	[ -e "$work/$1/place" ] || return 0
	on_host "$1" ip address delete "$previous" dev eth0
	assign_address "$1"
}

assign_address() {
	local address options=()
	address=$(<"$work/$1/address")
	# Duplicate address detection would delay the use of an IPv6 address.
	[[ $address != *:* ]] || options=(nodad)
	on_host "$1" ip address add "$address" dev eth0 "${options[@]}"
}

# forget_address NODE
# Make a configured node detect its address, and listen on any.
forget_address() {
	sed -i '/^  address:/d; s/"10[0-9.]*:743/"0.0.0.0:743/' \
	    "$work/$1/drover.conf"
}

# ip_of HOST
# Print the current address of a host, without the prefix length.
ip_of() {
	local address
	address=$(<"$work/$1/address")
	echo "${address%/*}"
}

# on_host HOST COMMAND...
# Run a program (not a shell function) on a host, in the current directory.
# Fails if the host is off.
on_host() {
	$(place_of "$1") env -C "$PWD" "${@:2}"
}

# start_on HOST NAME COMMAND...
# Start a program on a host in the background, as start does: its output goes
# to NAME.log and its process id to $last.
start_on() {
	start "$2" $(place_of "$1") env -C "$PWD" "${@:3}"
}

# mock_on HOST NAME PORT [OPTION...]
# Start a mock backend on 127.0.0.1:PORT of a host and wait until it listens.
# Like mock in load-library.sh, it records its requests in NAME.seen and leaves
# its process id in $last.
mock_on() {
	local host=$1 name=$2 port=$3
	shift 3
	$(place_of "$host") "$DROVER_BUILD/tests/mock-backend" -l -n "$name" \
	    "$@" "$port" >>"$work/$name.seen" 2>"$work/$name.log" &
	last=$!
	started="$started $last"
	await "$name listens on $host" \
	    on_host "$host" curl -sf "127.0.0.1:$port/mock"
}

# The next three functions replace those of cluster-library.sh.

# place_of HOST
# Print the command prefix that runs a program on a host.
place_of() {
	if [ -e "$work/$1/place" ]; then
		echo "nsenter --target $(<"$work/$1/place") --net --mount"
	else
		echo "cannot run a program on $1: the host is off" >&2
		echo false
	fi
}

# address_of NODE [PORT]
# Print ADDRESS:PORT for a node.  The default is the cluster port.
address_of() {
	local ip
	ip=$(ip_of "$1")
	[[ $ip != *:* ]] || ip="[$ip]"
	echo "$ip:${2:-7433}"
}

# router_of NODE [PEERS]
# Print the address at which the node's router accepts clients on its own host
# or, with a second argument, the one at which it accepts other routers.
router_of() {
	if [ $# -eq 1 ]; then
		echo 127.0.0.1:11435
	else
		address_of "$1" 7434
	fi
}
