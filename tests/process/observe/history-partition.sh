#!/bin/bash
# A member that is cut off says that its history is incomplete.  Afterwards, all
# nodes agree on that period, even when only the RRD files cover it.  A node
# that replaces the members inherits their history.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
backend='backends: [{name: b002, url: "http://127.0.0.1:8002"}]'
add_hosts n1 n2 n3 n4
mock_on n2 b002 8002 -s 64
found_cluster
join_node n2 "$backend"
join_node n3
await "three voters" members n1 voter 3

has_passed() {
	[ "$(date +%s)" -ge "$1" ]
}

cut_link n1
await "n1 misses the others" has n1 nodes \
    '[.nodes[] | select(.state == "up")] | length == 1'
await_leader n2
from=$(date +%s)
on_host n2 "$DROVER_BUILD/tests/open-load" -o "$work/load.asked" -c 8 -n 60 \
    11435 | jq -e '.answered == 60' >/dev/null || fail "requests failed"
seconds="history?object=model/*&metric=requests&start=$from&step=1&columns=5"
await "the period is over" has_passed $((from + 6))
has n1 "$seconds" '.incomplete and all(.values[]?; .[0] == null)' ||
    fail "n1 shows zero: $(ask n1 "$seconds")"
restore_link n1
await "n1 is back" is_up n1 n2

# Complete the rows of the RRD files, and restart without the flight logs.
start=$((from / 60 * 60))
await_within 200 "the rows are complete" has_passed $((start + 135))
for node in n1 n2 n3; do
	ctl $node store flush
	stop_node $node
	rm -r "$work/$node/state/flight"
done
for node in n1 n2 n3; do
	run_node $node
done
await "the cluster is back" is_up n1 n2
minutes="history?object=model/mock&metric=requests&start=$start&step=60"
minutes="$minutes&columns=2"
# has_requests NODE [PARAMETER]
has_requests() {
	has "$1" "$minutes${2:-}" '.source == "series" and
	    ([.values[][0] | values] | add * 60 | round == 60)'
}
for node in n1 n2 n3; do
	await "$node has the requests" has_requests $node
done

configure n4
join_n4() {
	join n4 "$(invite n1)"
}
await "n4 joins" join_n4
run_node n4
await "n4 has copied the traffic" has_requests n4 '&local=yes'
await "n4 has copied the series of n2" has n4 \
    "history?node=n2&metric=load1&start=$start&step=60&columns=2&local=yes" \
    '.values[1][0] != null'
