#!/bin/bash
# The same exchange with a real server gets the same record, whether the router
# has forwarded it or capture has read it, and neither is counted twice.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
. "$tests/lib/capture-library.sh"
export DROVER_RUNTIME_DIRECTORY=$work/run

# Print the figures that must agree, for the direct or the routed requests.  A
# rejected request is "done" for the router, which has only relayed the error.
records() {
	jq --argjson direct "$1" '[.requests[] |
	    select((.attempts == null) == $direct)] | sort_by(.started) |
	    map({endpoint, status, model: (.model | rtrimstr(":latest"))} +
	    if .status == 200 then {state, prompt_tokens, tokens}
	    else {error: (.why | sub("^\\w+ on n1: "; ""))}
	    end)' "$work/requests.log"
}

has_all_records() {
	"$bin/droverctl" -j requests --since 1h >"$work/requests.log" &&
	    jq -e "[.requests[] | select(.state != \"running\")] |
	    length >= 2 * $sent" "$work/requests.log"
}

# send_both URL MODEL PATH MEMBERS
send_both() {
	local url
	for url in "$router" "$1"; do
		curl -sSN -m 120 -o "$work/response.log" "$url$3" \
		    --json "{\"model\": \"$2\", $4}"
	done
	sent=$((sent + 1))
}

lists_models() {
	curl -sS "$router/v1/models" | jq -e '.data | length == 3'
}

real_install
real_start ollama 0
real_models vectors
ollama=$real_url
real_start llama-server 0 --alias small
llama=$real_url
start_capture
router_run 'backends:' '  - name: ollama' "    url: $ollama" \
    '  - name: llama' "    url: $llama"
await 'the models' lists_models
await_capture ollama llama

sent=0
chat='"messages": [{"role": "user", "content": "Hello quinceharbour"}]'
native='"options": {"num_predict": 6, "temperature": 0}'
openai='"max_tokens": 6, "temperature": 0'
usage='"stream": true, "stream_options": {"include_usage": true}'
send_both "$ollama" tiny /api/chat "$chat, $native"
send_both "$ollama" tiny /api/chat "$chat, $native, \"stream\": false"
send_both "$ollama" tiny /api/generate "\"prompt\": \"Hello\", $native"
send_both "$ollama" tiny /v1/chat/completions "$chat, $openai"
send_both "$ollama" tiny /v1/chat/completions "$chat, $openai, $usage"
send_both "$ollama" tiny /v1/messages "$chat, $openai, \"stream\": true"
send_both "$ollama" vectors /api/embed '"input": ["one", "two"]'
send_both "$ollama" vectors /v1/embeddings '"input": "one"'
send_both "$ollama" tiny /api/chat "$chat, \"keep_alive\": \"quinceharbour\""
send_both "$llama" small /v1/chat/completions "$chat, $openai"
send_both "$llama" small /v1/chat/completions "$chat, $openai, $usage"
send_both "$llama" small /completion \
    '"prompt": "Hello", "n_predict": 6, "temperature": 0, "stream": true'
send_both "$llama" small /v1/chat/completions '"messages": "quinceharbour"'

await 'the records' has_all_records
records true >"$work/captured.log"
records false >"$work/routed.log"
diff "$work/routed.log" "$work/captured.log" || fail 'the records differ'
jq -e "length == $sent and (map(select(.tokens > 0)) | length) == 9 and
    (map(select(.error)) | length) == 2" "$work/captured.log" ||
    fail 'the records do not cover what was sent'

has_one_more_record() {
	has_all_records && records true >"$work/captured.log" &&
	    jq -e "length > $sent" "$work/captured.log"
}

# The client leaves a resumable stream, and then receives all of it.
curl -sSN -H 'X-Conversation-Id: quinceharbour' "$llama/v1/chat/completions" \
    --json "{$chat, \"max_tokens\": 1500, \"ignore_eos\": true, $usage}" \
    2>/dev/null | head -n 1 >"$work/response.log" || true
status=$(curl -sSN -m 120 -o "$work/response.log" -w '%{http_code}' \
    "$llama/v1/stream?conv_id=quinceharbour")
await 'the record of the stream' has_one_more_record
# Older builds cannot resume.
[ "$status" = 404 ] || grep -qF '[DONE]' "$work/response.log"
jq -e "length == $sent + 1 and last.state == \"unknown\"" \
    "$work/captured.log" || fail 'the resumable stream has a wrong record'
no_match -rl quinceharbour "$work/state" "$work/run" "$work/requests.log" \
    "$work/droverd.log" "$work/capture.log" || fail 'a prompt was stored'
