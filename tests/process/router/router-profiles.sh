#!/bin/bash
# A request is written for the server that receives it: on the same node or
# another, after a server of another kind has failed, and at a hosted API.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
# shellcheck disable=SC2034 # The cluster library reads this.
routers=yes

backends=()
# mock KIND MODEL...
mock() {
	start "$1" python3 "$mock_program" strict "$@"
	await "$1 to listen" grep -q '^[0-9]' "$work/$1.log"
	backends+=("  - name: $1"
	    "    url: http://127.0.0.1:$(head -n 1 "$work/$1.log")")
}

# post PATH MODEL [MEMBERS]: print the status.  curl sends the type of a form.
post() {
	curl -sS --noproxy '*' --max-time 60 -o "$work/response.log" \
	    -w '%{http_code}' -H "Authorization: Bearer $key" \
	    "http://$(router_of "$via")$1" -d "{\"model\": \"$2\",
	    \"stream\": false, \"max_tokens\": ${limit:-9}, ${3:+$3,}
	    \"messages\": [{\"role\": \"user\",
	    \"content\": \"${prompt:-Hi}\"}]}"
}

# expect STATUS PATH MODEL [MEMBERS]
expect() {
	[ "$(post "${@:2}")" = "$1" ] || fail "$via: expected $*"
}

# received FILTER: check the request that the backend has echoed.
received() {
	jq -e "(.response // .message.content) | fromjson | $1" \
	    "$work/response.log" >/dev/null || fail "$via: expected $1"
}

mock ollama mixed agent{1..6}
mock vllm engine mixed agent{1..6}
mock lm-studio studio
mock hosted big
(umask 077 && echo sk-of-the-provider >"$work/provider.key")
found_cluster 'backends:' "${backends[@]}" '    hosted: true' \
    "    key_file: $work/provider.key"
seat=--plain join_node n2
await "an alias" ctl n1 alias set far absent hosted:hosted/big
key=$(ctl n1 key put shop --hosted)

for via in n1 n2; do
	for model in engine studio far; do
		await "$via to serve $model" output_has 200 \
		    post /api/chat $model
	done
	expect 200 /v1/chat/completions engine
	expect 200 /api/chat engine '"options": {"repeat_penalty": 1.5,
	    "num_predict": 4090}'
	received '.repetition_penalty == 1.5 and .max_tokens == null'
	expect 200 /api/generate engine '"raw": true, "prompt": "Hi"'
	received '.max_tokens > 3500'
	expect 200 /api/chat studio '"format": "json"'
	received '.response_format.type == "json_schema"'
	expect 200 /api/chat far '"options": {"top_k": 4, "seed": 1,
	    "temperature": 0.5}'
	received '.temperature == 0.5 and .model == "big"'
	expect 200 /v1/chat/completions far '"cache_prompt": true'
	limit=32000 expect 200 /v1/messages engine
	expect 200 /api/show engine
	jq -e '.details.format == "" and .capabilities == ["completion"]' \
	    "$work/response.log" >/dev/null || fail "$via: wrong details"
done

via=n1
ctl n1 alias check far || fail "the check of a working model failed"
ctl n1 alias set typo absent hosted:hosted/bgi
! ctl n1 alias check typo 2>"$work/check.log" || fail "a wrong model passed"
grep -q 'no such model' "$work/check.log" || fail "the error is not shown"
ctl n1 alias set locked absent hosted:hosted/forbidden
! ctl n1 alias check locked 2>"$work/check.log" || fail "a wrong key passed"
grep -q 'bad key' "$work/check.log" || fail "the refusal is not shown"
no_match -q of-the-provider "$work/check.log" || fail "the key is shown"

# The Ollama fails, either before or after vLLM has responded with 404.
expect 200 /api/chat mixed '"options": {"top_k": 0}'
received '.top_k == -1'
for model in agent{1..6}; do
	expect 200 /v1/messages "$model"
done

prompt=abort expect 502 /api/chat engine
prompt=abort expect 502 /v1/messages studio
prompt=fail expect 502 /v1/chat/completions far
