#!/bin/bash
# Clients of /v1/responses and /v1/messages get the same responses through
# drover from an old Ollama as directly from a new one, except for the generated
# text.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

# answers NAME URL: run the requests and write the results to NAME.txt.
answers() {
	python3 "$DROVER_SOURCE/tests/real/newer.py" "$2" >"$work/$1.txt" ||
	    fail "the client for $1 failed"
}

real_install
real_start ollama 0
real_models tools
answers direct "$real_url"

# shellcheck disable=SC2034 # for real.sh
real_ollama=$real/bin/old-ollama
router_start ollama
[ "$(curl -sS -o "$work/none" -w '%{http_code}' "$real_url/v1/responses" \
    -d '{"model": "tiny", "input": "a"}')" = 404 ] ||
    fail 'this Ollama implements the endpoint itself'
answers drover "$router"
diff "$work/direct.txt" "$work/drover.txt" >"$work/difference.log" ||
    fail 'drover does not respond as a new Ollama does'

# count TEXT: print the prompt tokens of a chat with a tool call that has TEXT
# as its argument.
count() {
	curl -sS --max-time 60 "$router/v1/messages" -d '{"max_tokens": 1,
	    "model": "tools", "messages": [{"role": "user", "content": "a"},
	    {"role": "assistant", "content": [{"type": "text", "text": "b"},
	    {"type": "tool_use", "id": "t", "name": "look",
	    "input": {"at": "'"$1"'"}}]}, {"role": "user", "content": [
	    {"type": "tool_result", "tool_use_id": "t", "content": "c"}]}]}' |
	    jq -e '.usage | .input_tokens + .cache_read_input_tokens'
}
few=$(count abcd) && many=$(count abcdefghijkl) || fail 'tokens are not counted'
[ "$((many - few))" = 8 ] ||
    fail "the prompt lacks the tool call: $few and $many tokens"

# refuses PATH JSON FIELD: the error message must name FIELD.
refuses() {
	curl -sS "$router$1" -d "$2" >"$work/refused"
	jq -er .error.message "$work/refused" | grep -q "^$3" ||
	    fail "$3 is not refused: $(cat "$work/refused")"
}
refuses /v1/responses '{"model": "tiny", "input": "a",
    "previous_response_id": "resp_1"}' previous_response_id
refuses /v1/messages '{"model": "tiny", "max_tokens": 1, "messages": [
    {"role": "user", "content": [{"type": "search_result"}]}]}' \
    messages.content.type

# The server dies in mid-response.
for path in responses messages; do
	curl -sSN --max-time 60 "$router/v1/$path" -d '{"model": "tiny",
	    "stream": true, "max_tokens": 12000, "input": "a",
	    "messages": [{"role": "user", "content": "a"}]}' \
	    >"$work/$path.txt" &
done
for path in responses messages; do
	await "tokens of $path" grep -q delta "$work/$path.txt"
done
kill -KILL "$real_pid"
await_within 30 'the end of responses' grep -q '^event: response.failed' \
    "$work/responses.txt"
await_within 30 'the end of messages' \
    grep -q '^event: error' "$work/messages.txt"
grep -A 1 '^event: error' "$work/messages.txt" | sed -n 's/^data: //p' |
    jq -e '.error.type == "api_error"' >"$work/error.log" ||
    fail 'the error has the wrong format'
