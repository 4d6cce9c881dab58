#!/bin/bash
# vLLM, SGLang and llama-server run on one node.  Each is identified, monitored
# through its own API, and gets the requests for its models.  The first two
# are mocks.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
command -v jq >/dev/null || skip "jq is not installed"
real_install

shows() {
	"$bin/droverstat" -1 -d "$work/run" -j -t backend | jq -e \
	    ".tables.backend[] | select(.name == \"$1\") | $2" | grep -q true
}
# complete MODEL PROMPT: request a completion through the router.
complete() {
	curl -sS --noproxy '*' --max-time 60 "$router/v1/completions" \
	    -H 'Content-Type: application/json' -d "{\"model\": \"$1\",
	    \"prompt\": \"$2\", \"max_tokens\": 40}"
}
answers() {
	complete "$1" "on we go" | grep -q '"finish_reason"'
}

echo sesame >"$work/key"
mock_server one vllm 0 /srv/llama key=sesame
one=$mock_port
# One block is a quarter of the KV cache.
mock_server two sglang 0 qwen metrics=true cpu=0 kv_block=262144
two=$mock_port
mock_server three vllm 0 mistral
three=$mock_port
real_start llama-server 0
router_run 'backends:' '  - name: fast' "    url: http://127.0.0.1:$one" \
    "    key_file: $work/key" \
    '  - name: second' "    url: http://127.0.0.1:$two" \
    '  - name: third' "    url: http://127.0.0.1:$three" '    kind: vllm' \
    '  - name: small' "    url: $real_url"

await "vLLM to be up" shows fast '.state == "up" and .kind == "vllm" and
    .version == "0.32.0" and .models_loaded == 1'
await "SGLang to be up" \
    shows second '.state == "up" and .kind == "sglang" and
    .version == "0.5.23" and .slots_total == 8'
await "the other vLLM to be up" \
    shows third '.state == "up" and .kind == "vllm"'
await "the llama-server" shows small '.kind == "llama-server"'

# Each request is routed to the backend that has the model.
for model in /srv/llama qwen mistral tiny; do
	await "a response from $model" answers "$model"
done

# The access log records the type of server.
for server in vllm sglang llama-server; do
	await "a request to $server in the access log" \
	    grep -q "\"server\":\"$server\"" "$work/state/access.log"
done

# A running request is visible in the backend's row.
while :; do
	complete qwen "4 s" >"$work/slow.log"
	grep -q '"completion_tokens"' "$work/slow.log" || exit 1
	[ ! -e "$work/seen" ] || exit 0
done &
slow=$!
await "the busy slot and its tokens" shows second \
    '.slots_busy == 1 and .tokens > 0 and .kv_used == 25'
touch "$work/seen"
wait "$slow" || fail "$(cat "$work/slow.log")"

# A sleeping vLLM gets no requests, and serves again after it is woken.
curl -sS --noproxy '*' -X POST "http://127.0.0.1:$three/sleep"
complete mistral "2 s" >"$work/before.log" &
wait $!
await_within 90 "the server to be shown as asleep" shows third \
    '.models_loaded == 0 and (.message | startswith("is asleep"))'
# The router reads that from the segment a moment later.
await_within 10 "the router to stop using the server" eval '! answers mistral'
asked=$(grep -c '^asleep' "$work/three.log") || true
! answers mistral || fail "a sleeping server served a request"
[ "$(grep -c '^asleep' "$work/three.log")" = "$asked" ] ||
    fail "the server got a request while asleep"
curl -sS --noproxy '*' -X POST "http://127.0.0.1:$three/wake_up"
await_within 90 "a response after the server has woken" answers mistral
