#!/bin/bash
# While the only voter of two nodes is off, the other one shows and notifies its
# own faults, repairs nothing, and records them with their true times later.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

: >"$work/notified.log"
mock_server models ollama $((port_base + 12)) m1-1
models=$last
found_cluster
join_node n2 "backends: [{name: box, url: '$mock_url', unit: absent.service}]" \
    "notify: [{name: phone, delay: 0s, class: '[bl][ae]*'," \
    "  command: sh -c 'cat >>$work/notified.log'}]"

heard() {
	jq -es "any($1)" "$work/notified.log"
}
doctor_warns() {
	{ ctl n1 doctor --file "$work/n1/drover.conf" \
	    --state-directory "$work/n1/state" || :; } |
	    finds 'only n2 can send alerts'
}
# is_recorded CLASS FILTER: the history has exactly one such fault.
is_recorded() {
	has n1 'faults?closed=yes' "[.faults[] |
	    select(.class == \"$1\" and ($2))] | length == 1"
}

await "n2 to be a standby" members n2 standby 1
await "n2 to see the voter" members n2 voter 1
await "doctor to warn of a single sender" doctor_warns
await "the server" has n2 backends 'any(.backends[]; .state == "up")'
# A new member starts to watch the others within 500 ms of catching up.
await "n2 to catch up" has n2 cluster/status '.state.nodes == 2'
await "n2 to watch n1" has n2 nodes "any(.nodes[]; .name == \"n2\" and
    .sampled > $(date +%s%N) + 1e9)"
stop_node n1
await "the missing voter to be named" heard '.class == "leader.none" and
    (.title | contains("n1, the only voter, was shut down"))'

killed=$(date +%s%3N)
kill -KILL "$models"
await "the alert with a command" heard '.class == "backend.crash" and
    .what == "open" and .plan == null and
    (.text | contains("restart absent.service"))'
id=$(jq -s 'map(select(.class == "backend.crash"))[0].fault' \
    "$work/notified.log")
await "the diagnosis" has n2 "faults/$id" \
    '.faults[0] | .target == "n2/box" and .diagnosis != null'
has n2 plans 'all(.plans[]; .target != "n2/box")' ||
    fail "a repair was planned without the log"
mock_server models ollama "$mock_port" m1-1
await_within 90 "the end of the fault" \
    heard ".fault == $id and .what == \"over\""

returned=$(date +%s%3N)
run_node n1
# The start is the time of a sample, which can precede the failed probe.
await "the crash in the history" is_recorded backend.crash \
    ".first_wall_ms > $killed - 5000 and .state == \"closed\" and
    .first_wall_ms < $returned"
await "the outage in the history" is_recorded quorum.lost \
    ".first_wall_ms < $killed and .end_wall_ms > $returned"
await "the report" output_has 'n1, the only voter' ctl n2 report
await_within 120 "the end of the outage" heard '.leader_restored or
    (.class == "leader.none" and .what == "over")'
: >"$work/acked"
check_members n1 n2
