#!/bin/bash
# Requests that crash their server arrive at three nodes among ordinary ones,
# also from clients that retry.  None causes more than two crashes.
# DROVER_SOAK_SEED selects the workload.  One that hangs a peer's server is not
# sent there again, and an SDK's retry does not wait twice for an outage.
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
	await "the replicas on $node" has $node models '.models | length == 3'
done

seed=${DROVER_SOAK_SEED:-1}
python3 -B "$tests/../load/fatal.py" "$seed" "$work/servers.log" \
    "${ports[@]}" || fail "the workload of seed $seed has broken the budget"

# lone [CURL OPTION...]: send a request through n1 to the model that only n4 has.
lone() {
	curl -sSi --max-time 200 "$@" "http://$(router_of n1)/api/generate" \
	    -d '{"model": "lone", "prompt": "Hi"}' | tee "$work/lone.out"
}
mock_server lone ollama 0 lone loaded=1 tokens=2
lone_server=$last
router_lines='  silence_time: 3s' seat=--plain join_node n4 \
    "backends: [{name: ollama, url: '$mock_url'}]"
await 'n1 to use n4' output_has '"done":true' lone

mock_set lone '{"faults": {"lone:latest": "hold"}}'
output_has '^X-Should-Retry: false' lone -H 'X-Request-Id: hangs' ||
    fail "an SDK would repeat the hang: $(cat "$work/lone.out")"
mock_control lone |
    jq -e 'map(select(.headers."x-request-id" == "hangs")) | length == 1' ||
    fail 'the server that hung has got the request again'

sed -i 's/^router:$/&\n  outage_time: 2s/' "$work/n1/drover.conf"
ctl n1 config reload
kill "$lone_server"
await 'a request to wait in vain' output_has 'is down; waited' lone
lone >/dev/null
lone -H 'X-Stainless-Retry-Count: 1' | finds 'is in service"}$' ||
    fail "a retry has waited again: $(cat "$work/lone.out")"
