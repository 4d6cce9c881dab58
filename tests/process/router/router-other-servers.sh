#!/bin/bash
# Clients use mocks of the servers other than Ollama and llama-server through
# the router: model names, reasoning, errors, context lengths, the states of
# swapped models, and each API that drover-servers(7) marks as tested.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"
command -v jq >/dev/null || skip "jq is not installed"

backends=()
# mock KIND MODEL [SETTING...]: start a backend that is named after its kind.
mock() {
	mock_server "$1" "$1" 0 "${@:2}"
	backends+=("  - name: $1" "    url: $mock_url")
}

# expect FILTER PATH [BODY]: the response of the router must match.
expect() {
	curl -sS --noproxy '*' --max-time 60 "$router$2" ${3:+-d "$3"} \
	    >"$work/response"
	jq "$1" "$work/response" | grep -q true ||
	    fail "$2: expected $1: $(head -c 500 "$work/response")"
}

# chat FILTER MODEL PROMPT: as an Ollama client.
chat() {
	expect "$1" /api/chat "{\"model\": \"$2\", \"stream\": false,
	    \"messages\": [{\"role\": \"user\", \"content\": \"$3\"}]}"
}

# row_has TABLE NAME FILTER
row_has() {
	"$bin/droverstat" -1 -d "$work/run" -j -t "$1" |
	    jq -e ".tables.$1[] | select(.name == \"$2\") | $3" | grep -q true
}

model_is() {
	row_has model "$1" ".state == \"$2\""
}

mock vllm /models/Llama-3 cpu=0
mock sglang Qwen/Qwen3 cpu=0
mock llama-swap a,b cpu=0 load=600
mock lm-studio studio/idle,studio/used
mock lemonade Lemon-idle,Lemon-used
mock koboldcpp koboldcpp/used,idle.kcpps
mock mlx-lm mlx/idle,mlx/used
mock tabbyapi tabby-idle,tabby-used
used=(studio/used Lemon-used koboldcpp/used mlx/used tabby-used)
router_run 'backends:' "${backends[@]}"
for model in /models/Llama-3 Qwen/Qwen3 a b "${used[@]}"; do
	await "the router to list $model" output_has "\"$model:latest\"" \
	    curl -sS --noproxy '*' "$router/api/tags"
done
expect '[.data[].id] | length == 14 and
    (["/models/Llama-3", "Qwen/Qwen3", "a", "b"] - . == [])' /v1/models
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
await "a to be stored" model_is a stored
chat '.done' b:latest hello &
request=$!
await "b to be loading" model_is b loading
mock_set llama-swap '{"load": 0}'
wait "$request" || fail "the request for b failed"
await "b to be loaded" model_is b loaded
[ "$(grep -c '^engine' "$work/llama-swap.log")" = 1 ] ||
    fail "llama-swap swapped models: $(grep '^engine' "$work/llama-swap.log")"

# A router of 0.18.0 recognizes llama-swap by its version.
for pair in 'llama-swap llama-swap v250' lm-studio 'lemonade 10.3.0' \
    'koboldcpp 1.110'; do
	read -r kind version <<<"$pair"
	await "$pair" row_has backend "$kind" ".kind == \"$kind\" and
	    .version == \"$version\" and .message == \"\""
done
for model in studio/used Lemon-used idle.kcpps; do
	await "$model to be stored" model_is "$model" stored
done

said='"messages": [{"role": "user", "content": "hello"}], "max_tokens": 4'
for model in Qwen/Qwen3 b "${used[@]}"; do
	name="\"model\": \"$model\""
	expect '.choices[0].message.content | length > 0' \
	    /v1/chat/completions "{$name, $said}"
	expect '.message.content | length > 0' /api/chat "{$name, $said}"
	expect '.content[0].text | length > 0' /v1/messages "{$name, $said}"
	expect '.output[0].content[0].text | length > 0' /v1/responses \
	    "{$name, \"input\": \"hello\"}"
	[ "$model" = mlx/used ] || expect '.embeddings[0] | length == 2' \
	    /api/embed "{$name, \"input\": \"hello\"}"
done
[ "$(curl -sS --noproxy '*' -o /dev/null -w '%{http_code}' "$router/tokenize" \
    -d '{"model": "studio/used"}')" = 404 ] ||
    fail "LM Studio's error for an unknown path passed for a success"
for model in studio/used Lemon-used koboldcpp/used; do
	await "the context of $model" row_has model "$model" \
	    '.state == "loaded" and .context == 8192 and .vision == "yes"'
done
for model in studio/idle Lemon-idle; do
	row_has model "$model" '.state == "stored" and .tools == "yes"' ||
	    fail "$model is not a stored model that accepts tools"
done
for model in mlx/idle tabby-idle; do
	model_is "$model" unknown || fail "the state of $model is made up"
done
await 'the router to see the load' output_has studio/used \
    curl -sS --noproxy '*' "$router/api/ps"
expect '[.models[].name] | index("studio/used:latest") and
    all(test("idle") | not)' /api/ps
expect '.models[] | select(.name == "Qwen/Qwen3:latest") |
    .size == null and .size_vram == null' /api/ps
no_match '^load .*idle' "$work"/*.log || fail "an unrequested model was loaded"
