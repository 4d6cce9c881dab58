#!/bin/bash
# The leader's core is stopped for ten seconds.  Another node takes over, the
# stopped node is not marked down, and its stale leadership has no effect when
# it continues.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

three_voters
# shellcheck disable=SC2034 # for act in cluster-library.sh
patience=1
start_client a
start_client b
acts_go_on

state_of() {
	ask "$1" nodes | jq -r ".nodes[] | select(.name == \"$2\") | .state"
}
# While its link is up, the stopped node is also still listed as a leader.
another_leads() {
	has n2 cluster/status \
	    'any(.members[]; .name != "n1" and .role == "leader")'
}
is_suspect() {
	[ "$(state_of n2 n1)" = suspect ] && [ "$(state_of n3 n1)" = suspect ]
}
# A stall may have changed the leader, and can make a transfer fail.
await "n1 is the first leader" ctl n2 cluster transfer n1
core=$(pgrep -P "$(pid_of_node n1)" -x drover-core)
# Queue a command on the stopped core's socket.  The core reads it while it
# still believes that it is the leader.
late() {
	ask n1 notes --max-time 40 -X POST -H 'Content-Type: application/json' \
	    -d '{"object":"n1","text":"late","request":"late"}' \
	    >"$work/late" 2>&1
}
# A request that n2 forwarded to the stopped leader must go to its successor.
# The test collects the response before it lets the stopped core continue.
passed() {
	ask n2 notes -X POST -H 'Content-Type: application/json' \
	    -d '{"object":"n2","text":"passed","request":"passed"}' \
	    >"$work/passed" 2>&1
}
for round in 1 2; do
	kill -STOP "$core"
	stopped=$SECONDS
	[ "$round" -eq 2 ] || { late & late=$!; passed & passed=$!; }
	await_within 20 "another node is the leader" another_leads
	await_within 20 "n1 is suspect" is_suspect
	acts_go_on
	while [ $((SECONDS - stopped)) -lt 10 ]; do
		[ "$(state_of n2 n1)" != down ] ||
		    fail "the paused n1 was marked down"
		sleep 0.2
	done
	[ "$round" -eq 2 ] || { wait "$passed" &&
	    [ "$(number_of "$(cat "$work/passed")")" = 1000 ]; } ||
	    fail "n2 waited for the paused leader: $(cat "$work/passed")"
	kill -CONT "$core"
	await "n1 is up again" is_up n2 n1
	[ "$round" -eq 1 ] || break
	wait "$late" || fail "the late action got no response"
	await "n1 can become the leader again" ctl n2 cluster transfer n1
	await "n1 is the leader" has n2 cluster/status \
	    '.members[] | select(.name == "n1") | .role == "leader"'
done
stop_clients

# The command sent to the stopped core was applied at most once.
number=$(number_of "$(cat "$work/late")")
found=$(ask n2 notes | jq '[.notes[] | select(.text == "late")] | length')
[ "$found" -eq "$([ "$number" = 1000 ] && echo 1 || echo 0)" ] ||
    [[ $found -le 1 && $number = 5006 ]] ||
    fail "$found late notes, with reply $(cat "$work/late")"
for node in n2 n3; do
	has $node 'events?limit=1000' '[.events[] | select(.kind == "node.down")]
	    == []' || fail "$node reported a node as down: $(ctl $node events)"
done
# shellcheck disable=SC2034 # each request is now sent only once
patience=30
ask_again "$work/acked"
check_members $nodes
