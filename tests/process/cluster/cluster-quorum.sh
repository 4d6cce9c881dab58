#!/bin/bash
# When two of three voters die, the third reports that there is no leader, shows
# its local view and refuses commands until one returns.  A non-member that
# reaches no member shows the other nodes as unknown.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# tells NODE KIND COUNT: succeed if NODE has COUNT events of that kind.
tells() {
	has "$1" events "[.events[] | select(.kind == \"$2\")] |
	    length == $3"
}

# nodes_are NODE STATE COUNT
nodes_are() {
	has "$1" nodes "[.nodes[] | select(.state == \"$2\")] | length == $3"
}

# quorum_faults NODE COUNT [TEXT]: droverctl and the fault table both list that
# many quorum.lost faults.
quorum_faults() {
	local pattern="quorum lost: ${3:-}.*drover-quorum-lost(7)" listed table
	listed=$(ctl "$1" faults 2>/dev/null) &&
	    table=$("$bin/droverstat" -d "$work/$1/run" -t fault -c text) &&
	    [ "$(grep -c "$pattern" <<<"$listed")" -eq "$2" ] &&
	    [ "$(grep -c "$pattern" <<<"$table")" -eq "$2" ]
}

found_cluster '  standbys: 0'
for node in n2 n3 n4; do
	join_node $node '  standbys: 0'
done
await "three voters" members n1 voter 3
# The roles in the node list follow the Raft configuration with a delay.
await "the node list shows three voters" has n1 nodes \
    '[.nodes[] | select(.role == "voter")] | length == 3'
lone=$(ask n1 nodes | jq -r '[.nodes[] | select(.role == "plain")][0].name')
voters=$(echo n1 n2 n3 n4 | tr ' ' '\n' | grep -v "$lone")
# shellcheck disable=SC2086
set -- $voters
for node; do
	await "$node sees three voters" members "$node" voter 3
	await "$node sees four nodes up" nodes_are "$node" up 4
done
await "$lone sees four nodes up" nodes_are "$lone" up 4

quorum_faults "$1" 0 || fail "a normal start raised quorum.lost"

kill_node "$2"
kill_node "$3"
await "$1 reports that there is no leader" tells "$1" leader.none 1
await "$1 sees two nodes down" nodes_are "$1" down 2
for node in "$1" "$lone"; do
	await "quorum.lost on $node" quorum_faults "$node" 1 \
	    '1 of 3 voters are reachable.* 2 needed'
done
await "the silence is counted on without a leader" has "$1" nodes \
    '[.nodes[].state_reason | select(test("no contact for [0-9]+ s"))] |
    length == 2'
has "$1" faults/1 '[.faults[].class] == ["quorum.lost"]' ||
    fail "the fault cannot be read by its ID"
ctl "$1" faults >"$work/faults.out" 2>"$work/faults.err" ||
    fail "droverctl faults failed: $(cat "$work/faults.err")"
no_match -q 'no faults' "$work/faults.out" ||
    fail "reports no faults although there is no leader"
grep -q 'no contact with a leader, so recent changes' "$work/faults.err" ||
    fail "no warning about the missing leader: $(cat "$work/faults.err")"
ctl "$1" report >"$work/report.out" 2>&1 ||
    fail "droverctl report failed: $(cat "$work/report.out")"
[ "$(grep -c '^  unknown: no contact with a leader' "$work/report.out")" -eq 1 ] ||
    fail \
    "the report does not mark the plans as unknown: $(cat "$work/report.out")"
grep -q "^critical .* cluster has no leader" "$work/report.out" ||
    fail "the report lacks the fault: $(cat "$work/report.out")"
got=0
ctl "$1" hold cluster --for 1h -r "a test" 2>"$work/hold.log" || got=$?
[ "$got" -eq 5 ] && grep -q ' (5002 NO_LEADER)$' "$work/hold.log" ||
    fail "status $got: $(cat "$work/hold.log")"

run_node "$2"
await "there is a leader" has "$1" events '[.events[] |
    select(.kind == "leader.change" and
    (.text | endswith("(previous: none)")))] |
    length == 1'
await "an operator action succeeds" \
    ctl "$1" hold cluster --for 1h -r "a test"
for node in "$1" "$lone"; do
	await_within 20 "quorum.lost to end on $node" quorum_faults "$node" 0
done

kill_node "$1"
kill_node "$2"
await "$lone reports that it is cut off" tells "$lone" cluster.unreachable 1
await "$lone shows the other nodes as unknown" nodes_are "$lone" unknown 3
nodes_are "$lone" up 1 || fail "$lone does not show itself as up"
await "quorum.lost on $lone" quorum_faults "$lone" 1 '0 of 3 voters'
