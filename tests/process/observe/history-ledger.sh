#!/bin/bash
# The history of requests agrees with a ledger that the clients keep.  Three
# nodes serve seeded random traffic, while a router is replaced and a core is
# killed.  The flight log is then deleted, so that only the RRD files are left.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
client=$tests/helpers/counts-client.py

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
three_routers
await "three voters" members n1 voter 3
lists_model() {
	curl -sSf "$(router_of "$1")/api/tags" | finds '"mock'
}
for node in n1 n2 n3; do
	await "the model at $node" lists_model $node
done

# send SEED COUNT
send() {
	"$client" send "$work/ledger" "$1" "$2" "$(router_of n1)" \
	    "$(router_of n2)" "$(router_of n3)" || fail "a request failed"
}
agrees() {
	"$client" check "$work/ledger" "$bin/drovergraph" "$work/$1/run" \
	    2>"$work/difference"
}
# Print the totals that the nodes have stored, to tell a loss from a bad merge.
print_totals() {
	local node metric range
	range="start=$((EPOCHSECONDS - 1800))&step=60&columns=31&local=yes"
	for metric in requests tokens; do
		printf '; %s of each node:' $metric
		for node in n1 n2 n3; do
			printf ' %s' "$(ask $node \
			    "history?object=model/mock&metric=$metric&$range" |
			    jq .whole)"
		done
	done
}
check_history() {
	(await_within 30 "the history of $1" agrees "$1") ||
	    fail "$1: $(cat "$work/difference")$(print_totals)"
}

# A node counts a stream's tokens while it runs, and not again when it ends.
sum_nodes() {
	"$bin/drovergraph" -d "$work/n1/run" -j -s 5m --step 1 --by node "$1" |
	    jq '[.curves[].values[][1] | values] | add | round'
}
stream_has_ended() {
	[ "$(sum_nodes requests)" -ge 1 ]
}
"$client" stream "$work/ledger" "$(router_of n1)" || fail "the stream failed"
await "the end of the stream" stream_has_ended
[ "$(sum_nodes tokens)" -lt 110 ] ||
    fail "the nodes have $(sum_nodes tokens) tokens instead of 80"

send 1 96 &
sender=$!
started="$started $sender"
await_requests 30
kill -USR2 "$(pid_of_node n3)"
await_requests 20
kill_core n1
wait $sender || fail "the clients failed"
for node in n1 n2 n3; do
	check_history $node
done

for node in n3 n2 n1; do
	stop_node $node
done
rm -r "$work/n1/state/flight" "$work/n1/run/flight.tail" 2>/dev/null || :
[ ! -e "$work/n1/state/flight" ] || fail "cannot delete the flight log"
run_node n1
check_history n1

if have rrdtool; then
	for file in "$work"/n1/state/rrd/@cluster/traffic/*.rrd; do
		rrdtool info "$file" | finds ABSOLUTE ||
		    fail "rrdtool cannot read $file"
	done
fi
