#!/bin/bash
# Configuration reloads, rekeying and leadership transfers appear with their
# caller in the audit log of every member.  This holds whichever node received
# the command, and also if there was no leader at the time.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

# A brief stall of the leader must not cause an election.
three_voters '  election_timeout: 5s'
seat=--plain join_node n4
await_keys 4
await_leader n1
followers=$(echo "$nodes" | tr ' ' '\n' | grep -vx "$leading")
user=$(id -un)

# stands VERB FILTER: succeed if every member has such an audit entry.
stands() {
	local node
	for node in $nodes; do
		has "$node" audit "any(.audit[]; .verb == \"$1\" and $2)" ||
		    return 1
	done
}
change() {
	sed -i "s/interval: .*/interval: $2/" "$work/$1/drover.conf"
}
printf 'healing:\n  notify: "page --key sesame"\n' >>"$work/n4/drover.conf"
for node in $nodes n4; do
	change "$node" 300ms
	ctl "$node" config reload >/dev/null ||
	    fail "config reload failed on $node"
done
for node in $nodes; do
	await "the reload of $node is in the audit log" \
	    stands config.reload \
	    ".object == \"node/$node\" and .actor == \"$user\""
done
await "a non-member's reload is audited" stands config.reload \
    ".object == \"node/n4\" and .actor == \"$user@n4\" and
    (tostring | contains(\"healing.notify: changed\"))"
output_lacks sesame ask n1 audit || fail "the audit log contains a secret"
no_match -q sesame "$work/n4.log" || fail "the log contains a secret"

asked=$(head -n 1 <<<"$followers")
ctl "$asked" cluster rekey -r "a key was lost" >"$work/rekey.out" 2>&1 ||
    fail "cluster rekey failed: $(cat "$work/rekey.out")"
await "the rekey is in the audit log" stands cluster.rekey \
    ".object == \"cluster/test\" and .actor == \"$user\" and
    .note == \"a key was lost\" and (.origin | endswith(\"at $asked\"))"

! ctl "$asked" cluster transfer n4 >"$work/out" 2>&1 &&
    grep -q 'n4 is not a voter' "$work/out" ||
    fail "the transfer to a non-member: $(cat "$work/out")"
other=$(tail -n 1 <<<"$followers")
ctl "$asked" cluster transfer "$other" >"$work/out" 2>&1 ||
    fail "cannot transfer the leadership to $other: $(cat "$work/out")"
await "the transfer is in the audit log" stands cluster.transfer \
    ".object == \"node/$other\" and .actor == \"$user\" and
    (.origin | endswith(\"at $asked\"))"

# Reload with SIGHUP while there is no leader.
for node in $nodes; do
	[ "$node" = "$asked" ] || stop_node "$node"
done
# The last node to stop may have transferred leadership to this one.
await "there is no leader" has "$asked" cluster/status \
    'all(.members[]; .role != "leader")'
change "$asked" 400ms
kill -HUP "$(pid_of_node "$asked")"
await "the configuration is reloaded" grep -q 'by SIGHUP' "$work/$asked.log"
for node in $nodes; do
	[ "$node" = "$asked" ] || run_node "$node"
done
await "the reload without a leader is audited" stands config.reload \
    ".object == \"node/$asked\" and .actor == \"drover/$asked\""
