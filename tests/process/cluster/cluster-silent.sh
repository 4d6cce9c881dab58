#!/bin/bash
# A voter is up, but Raft cannot run on it because its disk is full.  The
# standby must replace it, so that the cluster survives the loss of another
# voter.
. "$(dirname "$0")/../lib/library.sh"

# Mounting a file system needs a user namespace or root.
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	if unshare -rm true 2>/dev/null; then
		rmdir "$work"
		exec env DROVER_UNSHARED=yes unshare -rm bash "$0" "$@"
	fi
	skip "cannot create a mount namespace"
fi
. "$tests/lib/cluster-library.sh"
cleanup_test() {
	umount -l "$work/n3/state" 2>/dev/null || true
}
mkdir -p "$work/n3/state"
mount -t tmpfs -o size=64m,mode=0700 none "$work/n3/state" ||
    skip "cannot mount a tmpfs"

three_voters
join_node n4
# is_kind NODE OTHER KIND: check the Raft role of OTHER as NODE sees it.
is_kind() {
	has "$1" cluster/status \
	    ".members[] | select(.name == \"$2\") | .kind == \"$3\""
}
await "n4 is a standby" is_kind n1 n4 standby
[ "$(leader n1)" != n3 ] || ctl n1 cluster transfer n1 >/dev/null ||
    fail "n3 is still the leader"

filled=$SECONDS
dd if=/dev/zero of="$work/n3/state/ballast" bs=4k 2>/dev/null || true
kill_core n3
rests() {
	has n1 cluster/status \
	    '.members[] | select(.name == "n3") | .problem != ""'
}
await "Raft on n3 has stopped" rests
# n3 is suspect while its core restarts.
await "n3 is up" is_up n1 n3
is_replaced() {
	has n1 cluster/status '[.members[] | select(.kind == "voter") | .name] |
	    sort != ["n1", "n2", "n3"]'
}
await "the voters change" is_replaced
# ROLE_DOWN_MS is 30 s, counted from the last response of n3, which may have
# come a little before the disk was filled.
[ $((SECONDS - filled)) -ge 25 ] ||
    fail "n3 was replaced after only $((SECONDS - filled)) s: $(ctl n1 cluster)"
await "n4 is a voter" is_kind n1 n4 voter
await "n3 is a standby" is_kind n1 n3 standby
grep -qh 'Raft on n3 has not responded for' "$work"/n?.log ||
    fail "no node logged the reason"

kill_node n2
noted() {
	ctl n1 note n1 "without n2 and n3" >/dev/null
}
await_within 20 "two of three voters commit an entry" noted

# n3 catches up when space is freed.
rm "$work/n3/state/ballast"
is_back() {
	has n3 notes 'any(.notes[]; .text == "without n2 and n3")'
}
await "n3 has caught up" is_back
