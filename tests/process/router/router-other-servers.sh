#!/bin/bash
# Clients use mocks of vLLM, SGLang and llama-swap through the router: model
# names, reasoning, errors, context lengths and the states of swapped models.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"
command -v jq >/dev/null || skip "jq is not installed"

backends=()
# mock KIND MODEL [OPTION...]: start a backend that is named after its kind.
mock() {
	start "$1" python3 "$tests/helpers/openai-server.py" "$1" 0 "${@:2}" \
	    --cpu 0
	await 20 "$1 to listen" grep -q '^[0-9]' "$work/$1.log"
	backends+=("  - name: $1"
	    "    url: http://127.0.0.1:$(head -n 1 "$work/$1.log")")
}

# expect FILTER PATH [BODY]: the response of the router must match.
expect() {
	curl -sS --noproxy '*' --max-time 60 "$router$2" ${3:+-d "$3"} \
	    >"$work/response"
	jq -e "$1" "$work/response" | grep -q true ||
	    fail "$2: expected $1: $(head -c 500 "$work/response")"
}

# chat FILTER MODEL PROMPT: as an Ollama client.
chat() {
	expect "$1" /api/chat "{\"model\": \"$2\", \"stream\": false,
	    \"messages\": [{\"role\": \"user\", \"content\": \"$3\"}]}"
}

model_is() {
	"$bin/droverstat" -1 -d "$work/run" -j -t model | jq -e \
	    ".tables.model[] | select(.name == \"$1\") | .state == \"$2\"" |
	    grep -q true
}

mock vllm /models/Llama-3
mock sglang Qwen/Qwen3
mock llama-swap a,b --load 3
router_run 'backends:' "${backends[@]}"
for model in /models/Llama-3 Qwen/Qwen3 a b; do
	await 30 "the router to list $model" output_has "\"$model:latest\"" \
	    curl -sS --noproxy '*' "$router/api/tags"
done
expect '[.data[].id] | sort == ["/models/Llama-3", "Qwen/Qwen3", "a", "b"]' \
    /v1/models
expect '.version | startswith("0.")' /api/version

long=$(printf '%020000d' 0)
for model in /models/Llama-3:latest /models/llama-3 Qwen/Qwen3:latest; do
	chat ".model == \"$model\" and .message.thinking == \" w0 w1\" and
	    .message.content == \" w2 w3\"" "$model" 'think=0.1 talk=0.1'
	chat '.error | contains("longer than the context")' "$model" "$long"
	expect '.model_info["unknown.context_length"] == 4096' /api/show \
	    "{\"model\": \"$model\"}"
done

# llama-swap starts a model only when a client requests it.
await 30 "a to be stored" model_is a stored
chat '.done' b:latest hello &
request=$!
await 30 "b to be loading" model_is b loading
wait "$request" || fail "the request for b failed"
await 30 "b to be loaded" model_is b loaded
[ "$(grep -c '^engine' "$work/llama-swap.log")" = 1 ] ||
    fail "llama-swap swapped models: $(grep '^engine' "$work/llama-swap.log")"
