#!/bin/bash
# Test, against mocks, the endpoints that only some servers have, stored
# responses, token counts, invalid and oversized bodies, and the memory that
# translation uses.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"
command -v jq >/dev/null || skip "jq is not installed"

backends=()
extras=/v1/audio/speech,/v1/audio/translations,/score,/v1/load_lora_adapter
# mock NAME MODEL [full]: only a full server has the less common endpoints.
mock() {
	local paths=(enable=/v1/embeddings 'disable=/v1/messages,/v1/responses')
	[ $# -eq 2 ] || paths=("enable=$extras")
	mock_server "$1" vllm 0 "$2" "${paths[@]}" cpu=0 tools=true \
	    context=100000000 prompt_tokens=321 tokens=7
	backends+=("  - name: $1" "    url: $mock_url")
}

# gives STATUS PATH [CURL OPTION...]
gives() {
	[ "$(curl -sS --noproxy '*' --max-time 60 -o "$work/response" \
	    -w '%{http_code}' "$router$2" "${@:3}")" = "$1" ]
}

must_give() {
	gives "$@" || fail "$2: expected $1: $(head -c 300 "$work/response")"
}

must_say() {
	grep -qF "$1" "$work/response" ||
	    fail "expected '$1': $(head -c 300 "$work/response")"
}

is_counted() {
	jq -e -s --arg id "$1" 'any(.id == $id and .prompt_tokens == 321 and
	    .tokens == 7)' "$work/state/access.log" | grep -q true
}

all_are_loaded() {
	[ "$("$bin/droverstat" -1 -d "$work/run" -j -t model |
	    jq '.tables.model | length')" = 7 ]
}

mock bare1 m
mock bare2 m
mock full m,own full
mock one s full
mock two s full
mock plain p
router_run '  request_size: 16MiB' 'backends:' "${backends[@]}"
await 'the models' all_are_loaded
await 'the router' gives 200 /score -d '{"model": "m"}'
await 'the shared state' "$bin/droverctl" -d "$work/run" keys
ann=(-H "Authorization: Bearer $("$bin/droverctl" -d "$work/run" key put ann \
    --models 'm s' 2>/dev/null)")
await 'the key' gives 403 /score "${ann[@]}" -d '{"model": "p"}'

# Servers without the path are skipped every time, and stay in service.
python3 -c 'import sys; sys.stdout.buffer.write(bytes(range(256)) * 1024)' \
    >"$work/speech"
for i in $(seq 12); do
	must_give 200 /v1/audio/speech "${ann[@]}" \
	    -d '{"model": "m", "input": "'"$i"'"}'
	cmp -s "$work/speech" "$work/response" || fail 'the audio is damaged'
done
must_give 200 /v1/audio/translations "${ann[@]}" -F model=m \
    -F "file=@$work/speech"
must_give 404 /classify -d '{"model": "m"}'
"$bin/droverstat" -1 -d "$work/run" -j -t queue |
    jq -e 'any(.tables.queue[]; .failures > 0) | not' >/dev/null ||
    fail 'a missing path counts as a failure'

for path in v1/load_lora_adapter sleep slots/0 v1/score/ api/delete/; do
	must_give 403 "/$path" "${ann[@]}" -d '{"model": "m"}'
done
must_give 404 /v1/load_lora_adapter -d '{"lora_name": "m"}'
no_match -E 'lora|sleep|slots|delete' "$work"/{bare1,bare2,full}.log ||
    fail 'an administrative request reached a backend'
must_give 200 /v1/load_lora_adapter -d '{"model": "m"}'

must_give 404 "/v1/models/$(printf 'm%.0s' {1..300})"
must_say 'the model name is too long: at most 255 bytes'
must_give 404 /v1/completions -d "{\"model\": \"$(printf 'm%.0s' {1..256})\"}"
must_say 'the model name is too long: at most 255 bytes'

# Each request differs, so that only the ID can lead to the right backend.
must_give 200 /v1/responses "${ann[@]}" -d '{"model": "s", "input": "a"}'
for i in $(seq 8); do
	id=$(jq -r .id "$work/response")
	must_give 404 "/v1/responses/$id"
	must_give 200 "/v1/responses/$id" "${ann[@]}"
	must_give 200 /v1/responses "${ann[@]}" -d '{"model": "s", "input": "b",
	    "instructions": "'"$i"'", "previous_response_id": "'"$id"'"}'
done
[ "$(grep -l /v1/responses "$work"/{one,two}.log | wc -l)" = 1 ] ||
    fail 'a conversation left the backend that stores it'

# A token count needs the conversation too, whichever backend has it.
for name in one two; do
	mock_set "$name" '{"replies": [{"match": "^POST [^ ]*/input_tokens",
	    "body": {"input_tokens": 5, "by": "'"$name"'"}}]}'
done
declare -A counted=()
for i in $(seq 200); do
	must_give 200 /v1/responses -D "$work/head" \
	    -d '{"model": "s", "input": "chat '"$i"'"}'
	name=$(sed -n 's|^Drover-Backend: .*/\([a-z]*\).*|\1|p' "$work/head")
	must_give 200 /v1/responses/input_tokens -d '{"model": "s",
	    "previous_response_id": '"$(jq .id "$work/response")"'}'
	must_say "\"$name\""
	counted[$name]=1
	[ ${#counted[@]} = 1 ] || break
done
[ ${#counted[@]} = 2 ] || fail 'one backend got every conversation'

# The next model of an alias does not have the conversation.
"$bin/droverctl" -d "$work/run" alias set talk s own >"$work/alias.log" 2>&1 ||
    fail "$(cat "$work/alias.log")"
await 'the alias' gives 200 /v1/responses \
    -d '{"model": "talk", "input": "a"}'
id=$(jq -r .id "$work/response")
for name in one two; do
	mock_set "$name" '{"replies": [{"match": "previous_response_id",
	    "status": 500, "body": {"error": {"message": "engine error"}}}]}'
done
must_give 500 /v1/responses -d '{"model": "talk", "input": "b",
    "previous_response_id": "'"$id"'"}'
must_say 'engine error'
# Compaction needs the conversation too, although the alias prefers another
# model by now.
"$bin/droverctl" -d "$work/run" alias set talk own s >"$work/alias.log" 2>&1 ||
    fail "$(cat "$work/alias.log")"
prefers_own() {
	gives 200 /v1/responses -d '{"model": "talk", "input": "c"}' &&
	    [ "$(jq -r .model "$work/response")" = own ]
}
await 'the changed alias' prefers_own
must_give 500 /v1/responses/compact -d '{"model": "talk",
    "previous_response_id": "'"$id"'"}'
must_say 'engine error'
must_give 200 /v1/responses/input_tokens -D "$work/head" -d '{"model": "talk",
    "previous_response_id": "'"$id"'"}'
grep -q '^Drover-Model: s' "$work/head" || fail 'a count left its conversation'

# llama-server reports the prompt only in the first event.  With some of these
# lengths, the router's tail cuts that event in two.
for length in 1 {540..680..20} 5000; do
	mock_set full "$(jq -nr --argjson length "$length" '[
	    {type: "message_start", message: {usage: {input_tokens: 21,
		cache_read_input_tokens: 300, output_tokens: 0}}},
	    {type: "content_block_delta", delta: {text: ("a" * $length)}},
	    {type: "message_delta", usage: {output_tokens: 7}},
	    {type: "message_stop"}] | map("data: \(tojson)\n\n") |
	    {replies: [{match: "^POST /v1/messages", body: add,
		media: "text/event-stream"}]}')"
	must_give 200 /v1/messages -H "X-Request-Id: m$length" \
	    -d '{"model": "own", "stream": true, "max_tokens": 9}'
done
must_give 200 /score -H 'X-Request-Id: score' -d '{"model": "m"}'
must_give 200 /v1/chat/completions -H 'X-Request-Id: chat' \
    -d '{"model": "p:latest", "stream": true, "messages": [{"role": "user"}]}'
no_match 'completions p:latest' "$work/plain.log" ||
    fail "a stream does not use the backend's name for the model"
no_match -q usage "$work/response" || fail 'the client did not ask for usage'
for id in m1 m{540..680..20} m5000 score chat; do
	await "the tokens of $id" is_counted "$id"
done

for path in /v1/chat/completions /api/chat; do
	must_give 400 $path -d '{"model": "p", "messages": [{"role": "a",}]}'
	must_say 'invalid JSON at line 1, column 42'
done
must_give 417 /api/chat -i -H 'Expect: nothing' -d '{}'
must_say '417 Expectation Failed'
must_give 413 /api/chat -H 'Content-Length: 17000000' -d ''
must_say '16777216 bytes (16 MiB), set by router.request_size'
# The format of the error depends on the endpoint, not on the path's prefix.
must_give 413 /chat/completions -H 'Content-Length: 17000000' -d ''
must_say '{"error":{"message":'
must_give 413 /api/v1/chat -H 'Content-Length: 17000000' -d ''
must_say '{"error":"'
must_give 200 /api/embed -d '{"model": "p", "input": "a"}'
must_say '"load_duration":0'

# Only the request is measured, so keep the response small.
mock_set plain '{"replies": [{"match": "^POST /v1/embeddings",
    "body": {"data": [{"embedding": [1]}]}}]}'
# A sanitizer keeps freed memory.
if [ -z "${DROVER_SANITIZE:-}" ]; then
	python3 "$tests/helpers/large-requests.py" "$router" p \
	    "$(pid_of router)" "${DROVER_BODY_BYTES:-2000000}" ||
	    fail 'translation takes too much memory'
fi
