#!/bin/bash
# A non-member node announces a clean shutdown as members do, and is marked down
# with that reason.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

found_cluster
seat=--plain join_node n2
stop_node n2
await_within 20 "n1 logs why the link closed" grep -q \
    'link to n2 closed: n2: droverd stops' "$work/n1.log"
await_within 30 "n2 is marked down with that reason" \
    has n1 'events?limit=1000' '.events |
    any(.kind == "node.down" and (tostring | contains("droverd was stopped")))'

echo "a clean shutdown does not add to the node's risk, but a crash does"
await "the fault to be confirmed" fault_text n1 node.down
has n1 risks '.risks == []' || fail "the shutdown counts as a failure"
run_node n2
await "the fault to end" fault_is_over n1 node.down
kill_node n2
await "the crash to count" has n1 risks '.risks | any(.node == "n2")'

console_shows_risk() {
	output_has 'node failure risk [0-9]*% in 7 d: failed once' \
	    "$bin/drover" -d "$work/n1/run" --once -s 'node n2'
}
await "the console to show the risk" console_shows_risk
