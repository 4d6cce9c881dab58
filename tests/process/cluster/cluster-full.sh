#!/bin/bash
# The disk of a node is full, then that of the leader: the cluster goes on
# taking acts, and the node has all of them once there is room again.
. "$(dirname "$0")/../lib/library.sh"

# File systems of its own need a name space, or root.
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	if unshare -rm true 2>/dev/null; then
		rmdir "$work"
		exec env DROVER_UNSHARED=yes unshare -rm bash "$0" "$@"
	fi
	skip "no name space for small file systems here"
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
	    skip "no tmpfs can be mounted here"
done

three_voters
start_client a
start_client b
acts_go_on 60

# What is given back is taken again, until nothing more fits.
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
	acts_go_on 60
	index=$(ask n2 cluster/status | jq .state.applied_index)
	await 60 "$1 has what it missed" caught_up "$1"
}

# On a busy machine another may have been elected by now.
n1_leads() {
	[ "$(leader n2)" = n1 ] || ctl n2 cluster transfer n1
}
await 30 "n1 leads" n1_leads
# A start asks for room at once, not when megabytes have come.
for node in n3 n1; do
	fill "$node"
	kill_core "$node"
	await 60 "$node is full" feels_it "$node"
	acts_go_on 60
	[ "$node" = n3 ] || {
		ctl n2 cluster transfer n1 >"$work/transfer.out" 2>&1 || true
		acts_go_on 60
		await 30 "another than n1 leads" other_leads n1
	}
	relieve "$node"
done
stop_clients
ask_again "$work/acked"
check_members $nodes
