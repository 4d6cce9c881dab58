#!/bin/bash
# Requests that crash their server arrive at three nodes among ordinary ones,
# also from clients that retry.  None causes more than two crashes.
# DROVER_SOAK_SEED selects the workload.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
# A stream of a raw prompt gets a token before the crash, and so is resumed.
replies=$(jq -nc '[{match: "\"stream\": true, \"prompt\": \"exit:",
    media: "application/x-ndjson", faulty: true,
    chunks: [[({response: " a", done: false} | tojson + "\n"), 1]]}]')

# supervise PORT: run a mock, and start it again whenever it has exited.
supervise() {
	for _ in {1..50}; do
		python3 "$mock_program" ollama "$1" m0 loaded=1 tokens=2 \
		    "replies=$replies" >>"$work/servers.log" 2>&1 || true
	done
}

ports=()
for node in n1 n2 n3; do
	port=$(free_port)
	start "server-$node" supervise "$port"
	lines=("backends: [{name: ollama, url: 'http://127.0.0.1:$port'}]")
	if [ $node = n1 ]; then
		found_cluster "${lines[@]}"
	else
		seat=--plain join_node $node "${lines[@]}"
	fi
	address=$(router_of $node)
	ports+=("${address#*:}")
done
await_keys 3

for node in n1 n2 n3; do
	await 60 "the replicas on $node" has $node models '.models | length == 3'
done

seed=${DROVER_SOAK_SEED:-1}
python3 -B "$tests/../load/fatal.py" "$seed" "$work/servers.log" \
    "${ports[@]}" || fail "the workload of seed $seed has broken the budget"
