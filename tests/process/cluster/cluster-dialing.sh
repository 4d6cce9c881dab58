#!/bin/bash
# Nodes that only dial out get no seat in the log: two of them cannot reach
# each other.  One that had a seat before keeps it until it is replaced.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# only_dials NODE: from its next start on.
only_dials() {
	sed -i 's/^  listen: "127.*/  listen: ""/' "$work/$1/drover.conf"
}
# kinds FILTER: what the members of the log are, by name.
kinds() {
	has n1 cluster/status "[.members[] | {key: .name, value: .kind}] |
	    from_entries | $1"
}

three_voters
configure n5
only_dials n5
join n5 "$(invite n1)" || fail "n5 does not join: $(cat "$work/join.out")"
run_node n5
stop_node n3
only_dials n3
run_node n3
await 20 "n3 is back" is_up n1 n3
await 20 "n3 has no address" jq -e '.members[] | select(.name == "n3") |
    .address == ""' "$work/n1/state/cluster/roster.json"
# Its own log tells it.
await 10 "n3 keeps its vote" kinds '.n3 == "voter"'

join_node n4
await 60 "n4 votes for n3, which has no seat" kinds \
    '[.n1, .n2, .n4] == ["voter", "voter", "voter"]
    and (.n3 // "plain") == "plain"'
kinds '(.n5 // "plain") == "plain"' || fail "n5 has a seat"
await 20 "n3 gives up its log" test -e "$work/n3/state/cluster/log.former.1"
# Its core does that as it begins anew, before it listens.
await_leader n3
ctl n3 note n3 "by way of a member" >"$work/out" 2>&1 ||
    fail "n3 cannot act: $(cat "$work/out")"
