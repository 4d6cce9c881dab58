#!/bin/bash
# Drain a node while its Ollama is streaming.  No stream is cut off, no new
# request reaches the node, and the drain finishes with the last response.
# Requests that remain at the deadline are listed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
real_install
# Load the model first, or the router would wait for the other backend.
start_warm() {
	real_start ollama 0 OLLAMA_NUM_PARALLEL=4
	real_post /api/generate '{"model": "tiny"}' >"$work/loaded.log"
}
start_warm
found_cluster 'backends:' '  - name: ollama' "    url: $real_url"
start_warm
join_node n2 'backends:' '  - name: ollama' "    url: $real_url"
at_n1=http://$(router_of n1)

# generate PROMPT TOKENS: succeed if the response is complete.
generate() {
	curl -sSN --max-time 300 "$at_n1/api/generate" -d "{
	    \"model\": \"tiny\", \"prompt\": \"$1\",
	    \"options\": {\"num_predict\": $2}}" | tail -n 1 |
	    grep -q "\"eval_count\":$2,"
}
# Count the successful requests that n1 has routed to that node.
given_to() {
	grep -c "\"status\":200.*\"node\":\"$1\"" "$work/n1/state/access.log"
}
# reaches NODE: send several distinct requests at once, and succeed if any of
# them reaches NODE.
reaches() {
	local before i pids=
	before=$(given_to "$1")
	for i in 1 2 3 4 5 6; do
		generate "$i of $RANDOM" 100 &
		pids="$pids $!"
	done
	# shellcheck disable=SC2086
	wait $pids
	[ "$(given_to "$1")" -gt "$before" ]
}
# client NAME: send requests until $work/stop exists, and log one line for each.
client() {
	local count=0
	until [ -e "$work/stop" ]; do
		count=$((count + 1))
		if generate "$1 asks $count" 200; then
			echo whole
		else
			echo cut
		fi >>"$work/answers"
	done
}
await 'requests to reach n2' reaches n2

: >"$work/answers"
clients=
for name in a b c d; do
	client $name &
	clients="$clients $!"
done
started="$started $clients"
await 'streams on n2' has n1 nodes \
    '.nodes[] | select(.name == "n2") | .in_flight > 0'
begin=$(date +%s%N)
ctl n1 drain n2 -r 'new kernel' --wait -y >"$work/drain.out" 2>&1 ||
    fail "drain failed: $(cat "$work/drain.out")"
echo "drained after $((($(date +%s%N) - begin) / 1000000)) ms"
drained=$(date -u +%FT%T.%3NZ)
count=$(wc -l <"$work/answers")
more_answers() {
	[ "$(wc -l <"$work/answers")" -ge $((count + 8)) ]
}
await 'n1 to serve alone' more_answers
touch "$work/stop"
# shellcheck disable=SC2086
wait $clients
# Compare arrival times, because a request is logged some time after it ends.
jq -se --arg drained "$drained" 'any(.node == "n2") and
    all(.node != "n2" or .time <= $drained)' "$work/n1/state/access.log" \
    >/dev/null || fail 'a drained node got requests'
no_match -q cut "$work/answers" ||
    fail "a stream was cut off: $(sort "$work/answers" | uniq -c)"

ctl n1 undrain n2 >/dev/null || fail 'undrain failed'
await 'requests to reach n2 again' reaches n2

# Run a stream that outlasts the drain's deadline.  Retry the drain of n1,
# because on a busy machine n2 may not be known as ready yet.
await 'n1 to be drained' ctl n1 drain n1 -r 'all to n2' --wait -y
generate 'on we go' 3000 &
late=$!
await 'a stream on n2' has n1 nodes \
    '.nodes[] | select(.name == "n2") | .in_flight == 1'
# The request table lags the count by a second, and the deadline does not wait.
await 'the stream to be shown' has n1 requests \
    'any(.requests[]; .backend_node == "n2" and .state == "running")'
ctl n1 undrain n1 >/dev/null || fail 'cannot undrain n1'
ctl n1 drain n2 -r 'in haste' --deadline 1s --wait -y >"$work/late.out" 2>&1 &&
    fail 'a drain finished with a stream in flight'
grep -q ': tiny for ' "$work/late.out" ||
    fail "the drain does not name the stream: $(cat "$work/late.out")"
events() {
	"$bin/droverstat" -d "$work/n1/run" -e
}
await_within 30 'the stream to be named' \
    output_has 'request.left.*tiny for' events
wait $late || fail 'the late stream was cut'
await 'the drain to finish with the stream' has n1 nodes \
    '.nodes[] | select(.name == "n2") | .drain == "drained"'
