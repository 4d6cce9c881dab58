#!/bin/bash
# Requests reach a replica that suits them, under the backend's own name for the
# model.  Ollama and llama-server are real; the other servers are mocks.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
command -v jq >/dev/null || skip "jq is not installed"

backends=()
add() {
	backends+=("  - name: $1" "    url: $2")
}
# mock KIND MODELS [SETTING...]
mock() {
	mock_server "$1" "$1" 0 "${@:2}" cpu=0
	add "$1" "$mock_url"
}
# chat STATUS PATH MODEL [TEXT [MEMBERS]]: sets id to the ID of the request.
id=0
chat() {
	local status
	id=$((id + 1))
	status=$(curl -sS --noproxy '*' --max-time 60 -D "$work/head" \
	    -o "$work/response" -w '%{http_code}' -H "X-Request-Id: r$id" \
	    "$router$2" -d "{\"model\": \"$3\", \"stream\": false, ${5:-}
	    \"max_tokens\": 1, \"options\": {${options:-}\"num_predict\": 1},
	    \"messages\": [{\"role\": \"user\", \"content\": \"${4:-hi}\"}]}")
	[ "$status" = "$1" ] || fail "$2 $3: $status: $(<"$work/response")"
}
traced() {
	await "the trace to show $1" output_has "$1" \
	    "$bin/droverctl" -d "$work/run" trace "r$id"
}
# names MOCK: print the model of each request, except for canaries.
names() {
	mock_control "$1" | jq -r '.[] | select(.path != "/v1/completions").model'
}
received() {
	[ "$(names "$1" | tail -n 1)" = "$2" ] ||
	    fail "$1 received $(names "$1" | tail -n 1), not $2"
}
replicas() {
	"$bin/droverstat" -1 -d "$work/run" -j -t model |
	    jq -e ".tables.model | $1"
}
lists() {
	output_has "\"$1" curl -sS --noproxy '*' "$router/api/tags"
}

real_install
long=hf.co/Example/$(printf 'Long-Name-%.0s' 1 2 3 4 5 6 7)GGUF:Model-27B-Q4_0.gguf
path=/models/$(printf 'Very-Deep/%.0s' $(seq 20))Llama
real_start ollama 0 OLLAMA_CONTEXT_LENGTH=256
real_post /api/copy "{\"source\": \"tiny\", \"destination\": \"$long\"}"
real_post /api/copy '{"source": "tiny", "destination": "cold"}'
real_post /api/copy '{"source": "tiny", "destination": "fresh"}'
real_post /api/generate '{"model": "tiny"}' >/dev/null
real_post /api/generate "{\"model\": \"$long\"}" >/dev/null
ollama=$real_url
add ollama "$ollama"
real_start llama-server 0 --alias coder,both -c 512
add small "$real_url"
real_start llama-server 0 --alias both,tiny,cold
add large "$real_url"
mock vllm "Qwen/Qwen3,$path,quota,busy" tools=true \
    'faults={"quota": "limited", "busy": "busy"}'
mock sglang base,sql enable=/v1/audio/transcriptions
mock llama-swap listed
router_run 'backends:' "${backends[@]}" \
    'routes:' '  - model: cold' '    policy: round-robin'
for model in coder tiny "$long" "$path" sql listed; do
	await "the router to list $model" lists "$model"
done

# The context of an Ollama is remembered after it has unloaded the model.
is_small() {
	replicas "any(.backend == \"ollama\" and .name == \"tiny:latest\" and
	    .state == \"$1\" and .context_limit == 256 and .tools == \"no\" and
	    .dimensions == \"yes\" and .weights != \"\")"
}
await 'the details of the model' is_small loaded
curl -sS --noproxy '*' "$router/api/generate" \
    -d '{"model": "tiny", "keep_alive": 0}' >/dev/null
await 'the model to be unloaded' is_small stored
barrier
chat 200 /api/chat tiny "$(printf 'some words %.0s' $(seq 120))"
traced 'n1/ollama: context 256'

# These models share a runner, which Ollama stops only after its response.
unload() {
	curl -sS --noproxy '*' "$ollama/api/generate" \
	    -d "{\"model\": \"$1\", \"keep_alive\": 0}" >/dev/null
	await "$1 to be unloaded" output_lacks "\"$1:" \
	    curl -sSf --noproxy '*' "$ollama/api/ps"
}

# The first prompt for an alias does not go to a model that is too small.
"$bin/droverctl" -d "$work/run" alias set either fresh listed
await 'the alias' lists either
chat 200 /v1/chat/completions either "$(printf 'some words %.0s' {1..600})"
received llama-swap listed
unload fresh

# A translation drops nothing that would change the response.
# refuses PATH MEMBERS REASON [MODEL]
refuses() {
	chat 400 "$1" "${4:-coder}" hi "$2,"
	grep -q "not support $3" "$work/response" || fail "$(<"$work/response")"
}
refuses /api/chat '"tools": [{"function": {"name": "f"}}]' tools
refuses /api/chat '"think": true' thinking
refuses /api/generate '"prompt": "a", "context": [1]' context
chat 200 /api/chat coder hi '"tools": [], "think": false,'
chat 200 /api/generate coder hi '"prompt": "a", "context": [],'
mock_set sglang '{"replies": [{"match": "STOP5", "status": 400,
    "body": {"error": "stop: List should have at most 4 items"}}]}'
options='"stop": ["a", "b", "c", "d", "STOP5"],' \
    refuses /api/chat '"think": false' 'so many stop' base
# Only the Ollama can honour this request, although its context is smaller.
chat 200 /api/generate tiny hi \
    "\"context\": [274], \"prompt\": \"$(printf 'some words %.0s' {1..120})\","
grep -qi '^drover-backend: n1/ollama' "$work/head" || fail "$(<"$work/head")"
unload tiny

# An Ollama that has never loaded the model gets no long prompt, only a load.
is_cold() {
	replicas "any(.name == \"cold:latest\" and .context_limit == $1)"
}
await 'the trained context' is_cold 16384
barrier
probes() {
	chat 200 /v1/chat/completions cold "$(printf 'some words %.0s' {1..120})"
	grep -qi '^drover-backend: n1/large' "$work/head" ||
	    fail "the prompt was truncated: $(<"$work/response")"
	is_cold 256
}
await 'the model to be loaded' probes

# This text has more tokens than the router expects.
dense=$(printf '%0600d' 0)
overflows() {
	chat 200 /v1/chat/completions both "$id $dense"
	grep -q '"attempts":2' "$work/state/access.log"
}
await 'an overflow to be retried' overflows
chat 400 /v1/chat/completions coder "$dense"

short=$(replicas '.[].name | select(startswith("hf.co"))' | tr -d '"')
for api in /api/chat /v1/chat/completions; do
	for model in coder Coder:latest "$long" "$short"; do
		chat 200 $api "$model"
	done
	chat 200 $api qwen/qwen3:latest
	received vllm Qwen/Qwen3
	chat 200 $api "$path:latest"
	received vllm "$path"
	chat 200 $api sql
	received sglang base:sql
	chat 200 $api "unlisted$id"
	received llama-swap "unlisted$((id - 1))"
	chat 429 $api quota
	grep -qi '^retry-after: 30' "$work/head" || fail "$(<"$work/head")"
	chat 429 $api busy
done
[ "$(names vllm | grep -c quota) $(names vllm | grep -c busy)" = '2 6' ] ||
    fail "wrong number of retries after 429: $(names vllm | sort | uniq -c)"
curl -fsS --noproxy '*' "$router/tokenize" \
    -d '{"model": "qwen/qwen3:latest"}' >/dev/null
received vllm Qwen/Qwen3
curl -fsS --noproxy '*' "$router/v1/audio/transcriptions" -F file=x \
    -F model=sql:latest >/dev/null
received sglang base:sql
output_has '"tools"' curl -sS --noproxy '*' "$router/api/show" \
    -d '{"model": "Qwen/Qwen3"}' || fail 'vLLM is shown without tools'
