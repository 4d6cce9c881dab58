#!/bin/bash
# Nodes that accept no connections do not become Raft members, because two of
# them could not reach each other.  An existing member keeps its role until it
# is replaced.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# only_dials NODE: disable the cluster listener from the next start on.
only_dials() {
	sed -i 's/^  listen: "127.*/  listen: ""/' "$work/$1/drover.conf"
}
# kinds FILTER: apply the filter to an object that maps members to their roles.
kinds() {
	has n1 cluster/status "[.members[] | {key: .name, value: .kind}] |
	    from_entries | $1"
}

# A stall must not elect a leader that lacks the CA key and so refuses joins.
three_voters '  election_timeout: 5s'
configure n5
only_dials n5
join n5 "$(invite n1)" || fail "n5 cannot join: $(cat "$work/join.out")"
run_node n5
stop_node n3
only_dials n3
run_node n3
await "n3 is back" is_up n1 n3
await "n3 has no address" jq -e '.members[] | select(.name == "n3") |
    .address == ""' "$work/n1/state/cluster/roster.json"
# The role comes from the Raft log.
await "n3 keeps its vote" kinds '.n3 == "voter"'

join_node n4
await "n4 replaces n3 as a voter" kinds \
    '[.n1, .n2, .n4] == ["voter", "voter", "voter"]
    and (.n3 // "plain") == "plain"'
kinds '(.n5 // "plain") == "plain"' || fail "n5 became a Raft member"
await "n3 sets its log aside" test -e "$work/n3/state/cluster/log.former.1"
# The core discards the log while it restarts, before it listens again.
await_leader n3
ctl n3 note n3 "by way of a member" >"$work/out" 2>&1 ||
    fail "n3 cannot forward an action: $(cat "$work/out")"
