#!/bin/bash
# With one server, requests wait for its restart, chats are resumed on it, and a
# stream that cannot be resumed ends with an error that its client shows.  The
# fixed replies are those of a server whose runner dies.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

command -v jq >/dev/null || skip "jq is not installed"
webui='Python/3.11 aiohttp/3.12.15'
crash='an error was encountered while running the model: unexpected EOF'
port=$(free_port)

start_ollama() {
	mock_server ollama ollama "$port" tiny loaded=1 tokens=2
	ollama=$last
}
kill_ollama() {
	kill -KILL "$ollama"
	wait "$ollama" || true
}
# chat ID PATH [MEMBERS [CURL OPTION...]]: the ID is also the prompt.
chat() {
	curl -sSN --max-time 200 -H "X-Request-Id: $1" "$router$2" "${@:4}" \
	    -d '{"model": "'"${model:-tiny}"'", "stream": true, "max_tokens": 9,
	    "input": "a", "messages": [{"role": "user", "content": "'"$1"'"}]
	    '"${3:+,$3}"'}'
}
# logged ID FILTER
logged() {
	await "$1 in the log" grep -q "\"id\":\"$1\"" "$work/state/access.log"
	jq -e "select(.id == \"$1\") | $2" "$work/state/access.log" ||
	    fail "$1 does not satisfy $2: $(grep "$1" "$work/state/access.log")"
}
# is_in ID STATE
is_in() {
	"$bin/droverctl" -d "$work/run" -j trace "$1" |
	    jq -e ".requests[0].state == \"$2\""
}
# script MOCK REPLIES: set the fixed replies, which are a jq expression.
script() {
	mock_set "$1" "$(jq -nc --arg crash "$crash" '
	    def line(message): {message: message, done: false} | tojson + "\n";
	    def event(delta; reason): "data: \({id: "a", choices: [{index: 0,
	        delta: delta, finish_reason: reason}]} | tojson)\n\n";
	    def reply(pattern; media; texts):
	        {match: pattern, media: media, chunks: [texts | [., 1]]};
	    def lines(pattern; texts):
	        reply(pattern; "application/x-ndjson"; texts);
	    def events(pattern; texts):
	        reply(pattern; "text/event-stream"; texts);
	    def prompt(pattern; text): {match: "\(pattern).*_debug_render_only",
	        body: {_debug_info: {rendered_template: text}}};
	    def prompts(text): prompt("drover-probe"; "drover-probe:"),
	        prompt("assistant"; text), prompt(""; "Hi:");
	    def died: {error: $crash} | tojson + "\n";
	    {replies: ['"$2"']}')"
}
# count_sent ID: print how often the server has received this request.
count_sent() {
	mock_control ollama |
	    jq "map(select(.body.messages[0].content == \"$1\")) | length"
}
# has_text TEXT: the Ollama stream on the standard input is complete.
has_text() {
	jq -se --arg text "$1" '(map(.message.content) | add) == $text and
	    .[-1].done and all(.error == null)'
}

start_ollama
mock_server llama llama-server 0 other tokens=2
llama=$mock_url
mock_server plain openai 0 plain tokens=2
# The long wait allows for a slow machine.
router_run '  outage_time: 3m' '  heartbeat_time: 5m' '  stop_time: 5s' \
    'circuit_breaker: {failure_threshold: 100}' \
    'backends:' '  - name: ollama' "    url: http://127.0.0.1:$port" \
    '  - name: llama' "    url: $llama" '  - name: plain' "    url: $mock_url"
await 'the router to serve the model' model_answers
for model in other plain; do
	await "$model" output_has DONE chat first /v1/chat/completions
done
model=
"$bin/droverctl" -d "$work/run" alias set either missing tiny
model=either await 'the alias' output_has '"done":true' chat first /api/chat

# Running and new requests outlive the server, and a list does not wait.
mock_set ollama '{"faults": {"tiny:latest": "hold"}}'
paths=(/api/chat /v1/chat/completions /v1/responses /v1/messages) clients=()
for i in 0 1 2 3; do
	start "running$i" chat "running$i" "${paths[i]}"
	clients+=("$last")
done
await 'a running request' is_in running0 running
kill_ollama
await 'the server to be down' output_has 'ollama .* down' \
    "$bin/droverctl" -d "$work/run" backends
model=either start new chat new /api/chat
await 'a waiting request' is_in new waiting
clients+=("$last")
curl -fsS --max-time 30 "$router/api/tags" >/dev/null || fail 'the list waits'
chat hurried /api/chat '' -i -H 'Drover-Deadline-Ms: 2000' >"$work/refusal"
for pattern in '^HTTP/1.1 503' '^Retry-After: \([5-9]\|[1-3][0-9]\)' \
    'no backend that has the model is in service'; do
	grep -q "$pattern" "$work/refusal" || fail "$(cat "$work/refusal")"
done
start_ollama
wait "${clients[@]}"
for id in running{0..3} new; do
	logged "$id" '.status == 200 and .state == "done"'
done

# A chat with tools and reasoning continues on the same server.
tools='"tools": [{"type": "function", "function": {"name": "f"}}]'
script ollama 'prompts("Hi:one"),
    lines("\"thinking\":\"hm\",\"content\":\"one\""; line({content: " two"}),
        ({done: true, prompt_eval_count: 12, eval_count: 1} | tojson + "\n")),
    lines("resumed"; line({content: "", thinking: "hm"}),
        line({content: "one"}), died)'
chat resumed /api/chat "$tools" | has_text 'one two' || fail 'not resumed'
logged resumed '.resumed == 1 and .tokens == 3 and .prompt_tokens == 11'

# Reasoning cannot be continued, and must not be sent twice.
script ollama 'lines("pondered"; line({content: "", thinking: "hm"}), died)'
chat pondered /api/chat | jq -se '.[-1].error and length == 2' ||
    fail 'the reasoning has started again'

# A template that closes the message gives the error, also in Open WebUI.
script ollama 'prompts("Hi:one<end>"),
    lines("closed"; line({content: "one"}), died)'
chat closed /api/chat '' -A "$webui" | tail -n 1 |
    jq -e --arg crash "$crash" '.message.content | endswith($crash)' ||
    fail 'Open WebUI would show half an answer'

# A second crash ends the response, and the log says why.
script ollama 'prompts("Hi:one"), lines("twice"; line({content: "one"}), died)'
chat twice /api/chat | tail -n 1 | jq -e .error || fail 'no error follows'
logged twice '.resumed == 1 and (.why | contains("failed twice"))'

# A server must not drop the question to make room for the answer.
script ollama 'prompts("Answer:one"),
    lines("\"content\":\"one\""; line({content: " lost"})),
    lines("long"; line({content: "one"}), died)'
chat long /api/chat | jq -se '.[-1].error and length == 2' ||
    fail 'the answer has continued without its question'

# Nothing is resumed after a call, and a crashing request is sent only twice.
# shellcheck disable=SC2016 # a variable of jq
script ollama 'lines("called"; line({content: "a", tool_calls: [{}]}), died),
    {match: "early", status: 500, body: {error: "connection refused"}},
    {match: "deadly", status: 500, body: {error: $crash}}'
chat called /api/chat "$tools" -A "$webui" | tail -n 1 |
    jq -e '.error and .message.content' || fail 'no error follows the call'
chat deadly /api/chat '' -i >"$work/deadly"
grep -q "$crash" "$work/deadly" || fail 'the crash is not reported'
grep -q '^X-Should-Retry: false' "$work/deadly" || fail 'an SDK would retry'
[ "$(count_sent called) $(count_sent deadly)" = '1 2' ] ||
    fail "sent $(count_sent called) and $(count_sent deadly) times"
# A request that has not reached the runner cannot have harmed it.
await 'the model to recover' model_answers
output_has 'connection refused' chat early /api/chat &&
    [ "$(count_sent early)" -gt 2 ] || fail "sent $(count_sent early) times"
script ollama ''
await 'the model to recover' model_answers

# Ollama's compatible APIs drop the runner's error.
# expect_error PATH EVENT PATTERN
expect_error() {
	script ollama "events(\"silent\"; $2)"
	chat silent "$1" '"stop": "x"' >"$work/silent" || true
	grep -q "$3" "$work/silent" || fail "$1: $(cat "$work/silent")"
	script ollama ''
	await 'the model to recover' model_answers
}
expect_error /v1/chat/completions 'event({content: "a"}; null)' \
    '^data: {"error":.*before it was complete'
expect_error /v1/messages '"event: content_block_delta\ndata: {}\n\n"' \
    '^event: error'
expect_error /v1/responses '"event: response.created\ndata: {}\n\n"' \
    '^event: response.failed'

# A missing marker alone is no error.
script llama 'events("unmarked"; event({content: "a"}; "stop"))'
script plain 'events("unmarked"; event({content: "a"}; null),
    "data: [DONE]\n\n")'
for model in other plain; do
	chat unmarked /v1/chat/completions >"$work/unmarked" &&
	    grep -q '"content":"a"' "$work/unmarked" &&
	    no_match -q error "$work/unmarked" ||
	    fail "$model: $(cat "$work/unmarked")"
done

# A translated chat is resumed too.
script llama 'events("completions.*\"assistant\",\"content\":\"one\"";
        event({content: " two"}; "stop"), "data: [DONE]\n\n"),
    events("completions.*translated"; event({content: "one"}; null))'
model=other chat translated /api/chat "$tools" | has_text 'one two' ||
    fail 'the translated chat was not resumed'

# With --no-prefill-assistant, llama-server would start the answer again.
mock_set llama '{"prefills": false}'
model=other chat translated-anew /api/chat |
    jq -se '.[-1].error and all(.message.content != " two")' ||
    fail 'the answer has started again'

# When droverd stops, no request waits, and a pull that is cut has an error.
model=
script llama ''
mock_server spare ollama 0 spare 'faults={"slow": "hold"}' "replies=$(jq -nc '[{
    match: "/api/pull", media: "application/x-ndjson", faulty: true,
    chunks: [["{\"status\":\"pulling manifest\"}\n", 1]]}]')"
kill_ollama
printf '%s\n' '  - name: spare' "    url: $mock_url" >>"$work/drover.conf"
"$bin/droverctl" -d "$work/run" config reload
model=spare await 'the spare server' output_has DONE chat first "${paths[1]}"
start pull curl -sSN "$router/api/pull" -d '{"model": "slow"}'
pulls=("$last")
start pull2 curl -sSN --http2-prior-knowledge "$router/api/pull" \
    -d '{"model": "slow"}'
pulls+=("$last")
start stopped chat stopped /api/chat
await 'the pull' grep -q manifest "$work/pull.log"
await 'the pull over HTTP/2' grep -q manifest "$work/pull2.log"
await 'a waiting request' is_in stopped waiting
kill -TERM "$droverd"
await_within 30 'the refusal' grep -q 'no backend\|could not be reached' \
    "$work/stopped.log"
wait "${pulls[@]}" || true
for log in "$work"/pull{,2}.log; do
	grep -q '^{"error":"the response was interrupted' "$log" ||
	    fail "ollama pull would succeed: $(cat "$log")"
done
