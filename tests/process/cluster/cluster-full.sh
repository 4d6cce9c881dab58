#!/bin/bash
# The disk of a follower fills up, and then that of the leader.  The cluster
# keeps accepting commands, and the node catches up when space is freed.
. "$(dirname "$0")/../lib/library.sh"

# Mounting file systems needs a user namespace or root.
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	if unshare -rm true 2>/dev/null; then
		rmdir "$work"
		exec env DROVER_UNSHARED=yes unshare -rm bash "$0" "$@"
	fi
	skip "cannot create a mount namespace"
fi
. "$tests/lib/cluster-library.sh"
time_scale 4
nodes='n1 n2 n3'
cleanup_test() {
	local node
	for node in $nodes; do
		umount -l "$work/$node/state" 2>/dev/null || true
	done
}
for node in $nodes; do
	mkdir -p "$work/$node/state"
	mount -t tmpfs -o size=64m,mode=0700 none "$work/$node/state" ||
	    skip "cannot mount a tmpfs"
done

three_voters
start_client a
start_client b
acts_go_on

# Fill the disk, including any space that was freed since the last call.
fill() {
	dd if=/dev/zero of="$work/$1/state/ballast" bs=4k oflag=append \
	    conv=notrunc 2>/dev/null || true
}
feels_it() {
	fill "$1"
	has "$1" cluster/status \
	    ".members[] | select(.name == \"$1\") | .disk_full == \"yes\""
}
other_leads() {
	local now
	now=$(leader n2)
	[ -n "$now" ] && [ "$now" != "$1" ]
}
caught_up() {
	has "$1" cluster/status ".state.applied_index >= $index"
}
relieve() {
	rm "$work/$1/state/ballast"
	acts_go_on
	index=$(ask n2 cluster/status | jq .state.applied_index)
	await "$1 has caught up" caught_up "$1"
}

# On a busy machine, leadership may have moved.
n1_leads() {
	[ "$(leader n2)" = n1 ] || ctl n2 cluster transfer n1
}
await "n1 is the leader" n1_leads
# Restart the core, which allocates space at once and not only after megabytes
# of new entries.
for node in n3 n1; do
	fill "$node"
	kill_core "$node"
	await "$node reports a full disk" feels_it "$node"
	acts_go_on
	[ "$node" = n3 ] || {
		ctl n2 cluster transfer n1 >"$work/transfer.out" 2>&1 || true
		acts_go_on
		await "a node other than n1 is the leader" other_leads n1
	}
	relieve "$node"
done
stop_clients
ask_again "$work/acked"
check_members $nodes
