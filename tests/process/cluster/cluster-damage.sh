#!/bin/bash
# A member loses the end of its log, has a corrupt byte in it, or loses all its
# files.  It recovers the state from the other members, and does not keep its
# Raft identity if it has lost acknowledged entries.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

three_voters
start_client a
acts_go_on 90

id_of() {
	cat "$work/$1/state/cluster/id"
}
# damage NODE BYTES COMMAND...: run COMMAND with two more arguments: the newest
# log segment, and the offset BYTES before the end of its entries.
damage() {
	local node=$1 before=$2 file end
	shift 2
	file=$(ls "$work/$node"/state/cluster/log/open-* | sort -V |
	    while read -r one; do
		[ -n "$(head -c 64 "$one" | tail -c 48 | tr -d '\0')" ] &&
		    echo "$one"
	    done | tail -n 1)
	[ -n "$file" ] || fail "$node has no open segment"
	end=$(tr '\0' '\n' <"$file" | grep -abo . | tail -n 1 | cut -d: -f1)
	[ "$end" -gt "$before" ] || fail "only $end bytes in $file"
	"$@" "$file" $((end - before))
}
tear() {
	dd if=/dev/zero of="$1" bs=1 seek="$2" count=4096 conv=notrunc 2>/dev/null
}
# Invert the byte.  A fixed value could equal the original.
flip() {
	local byte
	byte=$(od -An -tu1 -j "$2" -N 1 "$1")
	printf %b "\\0$(printf %o $((byte ^ 255)))" |
	    dd of="$1" bs=1 seek="$2" conv=notrunc 2>/dev/null
}
# Succeed if the node has applied entry $index and sees three voters.
whole() {
	has "$1" cluster/status ".state.applied_index >= $index" &&
	    members "$1" voter 3
}
came_back() {
	local index
	run_node "$1"
	await "$1 is up" is_up n1 "$1"
	acts_go_on 90
	index=$(ask n1 cluster/status | jq .state.applied_index)
	await_within 90 "$1 votes after $2" whole "$1"
}
# A node that caught up from a snapshot has no log entries yet, so wait for
# some.
kill_with_entries() {
	local index
	index=$(ask n1 cluster/status | jq .state.applied_index)
	await "$1 is up to date" whole "$1"
	acts_go_on 90
	kill_node "$1"
}

# Tear the last entry, like a power failure.  Either the state already includes
# it, or the leader sends it again.
kill_with_entries n3
acts_go_on 90
damage n3 60 tear
came_back n3 'a torn log'

# Corruption far from the end loses acknowledged entries, so the node must give
# up its Raft identity.
kill_with_entries n3
former=$(id_of n3)
damage n3 3000 flip
came_back n3 'a flipped byte'
[ "$(id_of n3)" != "$former" ] ||
    fail "n3 kept its Raft ID after losing its log"
ls "$work"/n3/state/state.db.former* >/dev/null ||
    fail "the former state was not kept"
grep -q 'log.damaged.*abandoned' "$work/n3.log" ||
    fail "the abandoned log was not reported"

# A wiped node can rejoin with a token once it is marked down.
kill_node n2
rm -rf "$work/n2/state"
rejoined() {
	join n2 "$(invite n1)"
}
await "n2 joins again" rejoined
came_back n2 'a wiped node'

# Destroy both the state and the snapshot that could restore it.
kill_with_entries n2
snapshot=$(ls "$work"/n2/state/cluster/log/snapshot-*[0-9] | tail -n 1)
dd if=/dev/zero of="$snapshot" bs=4096 seek=1 count=4 conv=notrunc 2>/dev/null
rm "$work"/n2/state/state.db*
came_back n2 'a damaged snapshot'
stop_clients
ask_again "$work/acked"
check_members $nodes
