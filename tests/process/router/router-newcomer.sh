#!/bin/bash
# A model that was just created on an Ollama is served at once, although an idle
# server's model list is rarely read.  An unknown model gets a 404.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

command -v jq >/dev/null || skip "jq is not installed"
real_install
real_start ollama 0

# A request that arrives before the router knows any model waits.
early_waits() {
	"$bin/droverstat" -d "$work/run" -j -t request |
	    jq -e 'any(.tables.request[]; .state == "waiting")'
}
kill -STOP "$real_pid"
router_run 'backends:' '  - name: ollama' "    url: $real_url"
await "the router to respond" curl -fsS "$router/"
start early generate 1 -H 'X-Request-Id: early'
await "the early request to wait" early_waits
kill -CONT "$real_pid"
wait "$last" && grep -q '"done":true' "$work/early.log" ||
    fail "the early request failed"
await "the request to be in the access log" \
    grep -q '"id":"early"' "$work/state/access.log"
jq -e 'select(.id == "early") | .wait_ms > 0' "$work/state/access.log" \
    >/dev/null || fail "$(cat "$work/state/access.log")"

# status PATH BODY
status() {
	curl -sS --max-time 60 -o "$work/answer.json" -w '%{http_code}' \
	    "$router$1" -d "$2" "${@:3}"
}

for name in one two three; do
	real_post /api/copy "{\"source\": \"tiny\", \"destination\": \"$name\"}"
	code=$(status /api/generate "{\"model\": \"$name\", \"prompt\": \"a\",
	    \"options\": {\"num_predict\": 2}, \"stream\": false}")
	[ "$code" = 200 ] || fail "$name: $code $(cat "$work/answer.json")"
done
# The router asks Ollama directly, and does not need the core to have seen the
# model.
core=$(pid_of core)
real_post /api/copy '{"source": "tiny", "destination": "unseen"}'
kill -STOP "$core"
code=$(status /api/generate '{"model": "unseen", "prompt": "a",
    "options": {"num_predict": 2}, "stream": false}')
kill -CONT "$core"
[ "$code" = 200 ] || fail "without the core: $code $(cat "$work/answer.json")"

real_post /api/copy '{"source": "tiny", "destination": "four"}'
code=$(status /v1/chat/completions '{"model": "four", "max_tokens": 2,
    "messages": [{"role": "user", "content": "a"}]}')
[ "$code" = 200 ] || fail "over /v1: $code $(cat "$work/answer.json")"

# Show, copy and delete also find a new model.
real_post /api/copy '{"source": "tiny", "destination": "five"}'
code=$(status /api/show '{"model": "five"}')
[ "$code" = 200 ] ||
    fail "cannot show the model: $code $(cat "$work/answer.json")"
real_post /api/copy '{"source": "tiny", "destination": "six"}'
code=$(status /api/copy '{"source": "six", "destination": "seven"}')
[ "$code" = 200 ] ||
    fail "cannot copy the model: $code $(cat "$work/answer.json")"
real_has seven || fail "there is no copy"
real_post /api/copy '{"source": "tiny", "destination": "eight"}'
code=$(status /api/delete '{"model": "eight"}' -X DELETE)
[ "$code" = 200 ] ||
    fail "cannot remove the model: $code $(cat "$work/answer.json")"
! real_has eight || fail "the model was not removed"
code=$(status /api/show '{"model": "nobody"}')
[ "$code" = 404 ] || fail "wrong status for showing an unknown model: $code"

code=$(status /api/chat '{"model": "nobody",
    "messages": [{"role": "user", "content": "a"}]}')
[ "$code" = 404 ] || fail "wrong status for an unknown model: $code"
grep -q 'model \\"nobody\\" not found' "$work/answer.json" ||
    fail "$(cat "$work/answer.json")"

# An Ollama's first model is listed before the core has seen it.
kill "$droverd"
wait "$droverd" || true
real_start ollama 0 "OLLAMA_MODELS=$work/second-models"
curl -sS -X DELETE "$real_url/api/delete" -d '{"model": "tiny"}'
router_run 'backends:' '  - name: ollama' "    url: $real_url"
lists() {
	curl -sS --max-time 10 "$router/api/tags" >"$work/tags" &&
	    [ "$(jq -r '.models | map(.name) | join(" ")' "$work/tags")" = "$1" ]
}
# Wait for the empty list first.  Until then the router may use the previous
# core's data.
await "an empty list" lists ''
await "the router to find Ollama" curl -fsS "$router/health"
await "an empty list from Ollama" lists ''
core=$(pid_of core)
kill -STOP "$core"
real_models tiny
await_within 15 "the first model in the list" lists tiny:latest
kill -CONT "$core"
