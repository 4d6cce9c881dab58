#!/bin/bash
# One model of a real Ollama on n2 hangs beside a healthy embedding model, which
# must keep working through the routers of both nodes.  The hung model must be
# back within 5 seconds of its repair, plus the time that it takes to load.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/real.sh"
real_install
cleanup_test() {
	real_end
}
# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
short='{"model": "tiny", "prompt": "a", "options": {"num_predict": 2}}'
long='{"model": "tiny", "stream": true, "max_tokens": 1500,
    "options": {"num_predict": 1500},
    "messages": [{"role": "user", "content": "a"}]}'

now_ms() {
	echo $((${EPOCHREALTIME/./} / 1000))
}
# post NODE PATH BODY [CURL OPTION...]
post() {
	curl -fsSN --noproxy '*' -m 120 "http://$(router_of "$1")$2" -d "$3" \
	    "${@:4}"
}
generates() {
	post "$1" /api/generate "$short" -m "${2:-10}" | finds '"done":true'
}
embeds() {
	post "$1" /api/embed '{"model": "vectors", "input": "a"}' -m 10 |
	    finds embeddings
}
runner_of() {
	pgrep -P "$real_pid" -f "$(sha256sum <"$real/$1.gguf" | cut -c1-64)"
}
is_stuck() {
	has n1 faults 'any(.faults[]; .class == "backend.stuck" and
	    (.state | IN("open", "planned", "healing", "escalated")))'
}
is_settled() {
	! is_stuck && has n1 plans 'all(.plans[]; .class != "backend.stuck" or
	    (.state | IN("proposed", "running", "verifying") | not))'
}
set_stage() {
	sed -i "s/stage: .*/stage: $1/" "$work/n1/drover.conf"
	ctl n1 config reload >"$work/reload.log"
}

# A client that gives up after 4 seconds and tries again.
use_tiny() {
	until [ -e "$work/enough" ]; do
		generates "$1" 4 2>/dev/null || true
		sleep 0.5
	done
}
use_vectors() {
	until [ -e "$work/enough" ]; do
		embeds "$1" || echo "$1 at $(date +%T)" >>"$work/lost"
		sleep 0.5
	done
}

await_fault() {
	await_within 90 "$1: a fault" is_stuck
	echo "$1: fault after $(($(now_ms) - hung_ms)) ms"
}

# await_service WHAT: wait for the end of the runner, and then for a response.
await_service() {
	local node ended_ms took_ms
	await_within 120 "$1: the runner to end" gone "$runner"
	ended_ms=$(now_ms)
	for node in n2 n1; do
		await "$1: a response through $node" generates "$node"
		took_ms=$(($(now_ms) - ended_ms))
		echo "$1: served through $node $took_ms ms after the repair"
	done
	[ "$took_ms" -le $((5000 + 2 * load_ms)) ] ||
	    fail "$1: recovery took $took_ms ms"
	[ "$(runner_of vectors)" = "$vectors" ] ||
	    fail "$1: the embedding model was restarted"
	await_within 90 "$1: the fault and its plan to end" is_settled
	runner=$(runner_of tiny)
}

# start_stream NODE PATH FILE
start_stream() {
	post "$1" "$2" "$long" >"$work/$3" &
	streams="$streams $!"
	started="$started $!"
	await "a stream through $1" test -s "$work/$3"
}

real_start ollama 0 OLLAMA_KEEP_ALIVE=1h OLLAMA_NUM_PARALLEL=4
real_models vectors
load_ms=$(real_post /api/generate "$short" |
    jq -s '.[-1].load_duration / 1e6 | ceil')
echo "the model loads in $load_ms ms"
found_cluster policies: '  - name: repairs' '    stage: auto'
seat=--plain join_node n2 backends: '  - name: ollama' "    url: $real_url" \
    "    command: $work/ollama-$real_port"
for node in n1 n2; do
	await "$node to serve tiny" generates "$node"
	await "$node to serve vectors" embeds "$node"
done
await "both models to be loaded" has n1 models \
    '[.models[] | select(.state == "loaded")] | length == 2'
runner=$(runner_of tiny) vectors=$(runner_of vectors)
clients='' streams=''
for node in n1 n2; do
	use_vectors "$node" &
	clients="$clients $!"
done
started="$started $clients"

start_stream n1 /api/chat lines
start_stream n2 /v1/chat/completions events
kill -STOP "$runner"
hung_ms=$(now_ms)
use_tiny n1 &
clients="$clients $!"
started="$started $!"
await_fault "stopped runner"
await_service "stopped runner, automatic repair"
# No request can suspend a process, so the streams are resumed.
for pid in $streams; do
	await "the streams to end" gone "$pid"
	wait "$pid" || fail "a stream was cut"
done
tail -n 1 "$work/lines" | jq -e .done >/dev/null ||
    fail "Ollama's stream ends with $(tail -n 1 "$work/lines")"
if grep '"error"' "$work/events" || ! grep -qF '[DONE]' "$work/events"; then
	fail "the OpenAI stream ends with $(tail -n 2 "$work/events")"
fi

# Ollama 0.24 loses a slot now and then when a client cancels a stream.
set_stage propose
for _ in {1..500}; do
	curl -sN --noproxy '*' -m 5 "$real_url/api/chat" -d "$long" |
	    head -n 3 >"$work/cancelled" || true
	[ -s "$work/cancelled" ] || break
done
[ ! -s "$work/cancelled" ] || fail "Ollama did not hang"
hung_ms=$(($(now_ms) - 5000))
await_fault "cancelled streams"
await "a plan" has n1 plans 'any(.plans[]; .state == "proposed")'
ctl n1 approve "$(ask n1 plans |
    jq '[.plans[] | select(.state == "proposed")][-1].id')" -r test \
    >"$work/approve.log"
await_service "cancelled streams, approved repair"

# Ollama can replace an unresponsive runner by itself unless a request is using
# it.  The stream keeps the runner in use until the fault opens.
start_stream n1 /api/chat held
kill -STOP "$runner"
hung_ms=$(now_ms)
await_fault "stopped runner"
kill -KILL "$runner" || gone "$runner"
await_service "stopped runner, killed by the operator"

touch "$work/enough"
# shellcheck disable=SC2086
wait $clients
[ ! -e "$work/lost" ] || fail "embeddings failed: $(cat "$work/lost")"
