#!/bin/bash
# A silent stream gets heartbeats that the official SDKs ignore.  Afterwards,
# errors still reach the client, and retries, the cache and the log still work.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

command -v jq >/dev/null || skip "jq is not installed"
stand_in_install
mock_server native ollama 0 tiny,twin,kept loaded=3 tokens=2 \
    disable=/v1/responses
native=$mock_url
mock_server other vllm 0 translated cpu=0 tokens=2 \
    disable=/v1/messages,/v1/responses
other=$mock_url
mock_server llama llama-server 0 own tokens=2
llama=$mock_url
mock_server heir llama-server 0 own tokens=2
heir=$mock_url
mock_server spare ollama 0 twin loaded=1 tokens=2
router_run '  heartbeat_time: 100ms' 'routes:' '  - model: kept' \
    '    cache: true' 'backends:' '  - name: native' "    url: $native" \
    '  - name: other' "    url: $other" '  - name: spare' "    url: $mock_url" \
    '  - name: llama' "    url: $llama" '  - name: heir' "    url: $heir"
is_listed() {
	"$bin/droverctl" -d "$work/run" -j models |
	    jq -e '.models | length == 7'
}
await 'the models' is_listed
await 'the router to serve the model' model_answers

# sdks MOCK URL MODEL: the pause between the tokens also gets heartbeats.
sdks() {
	mock_set "$1" '{"token_time": 0.6}'
	(cd "$stand_in" && timeout 120 ./node \
	    "$DROVER_SOURCE/tests/real/heartbeat.mjs" "$router" "$3" "$2") ||
	    fail "an SDK does not accept a response of $3"
	mock_set "$1" '{"token_time": 0, "faults": {}}'
}
# chat ID PATH MODEL [CURL OPTION...]: start a stream into $work/ID.log.
chat() {
	start "$1" curl -sSN -A "${agent:-client}" -H "X-Request-Id: $1" \
	    "$router$2" "${@:4}" -d '{
	    "model": "'"$3"'", "stream": true, "temperature": 0,
	    "messages": [{"role": "user", "content": "a"}]}'
}
# logged ID FILTER
logged() {
	await "$1 in the log" grep -q "\"id\":\"$1\"" "$work/state/access.log"
	jq -e "select(.id == \"$1\") | $2" "$work/state/access.log" ||
	    fail "the log of $1 does not satisfy $2"
}
# has_heartbeats ID COUNT
has_heartbeats() {
	[ "$(grep -c '^: keep-alive$' "$work/$1.log")" -ge "$2" ]
}
hold() {
	mock_set "$1" "{\"faults\": {\"$2\": \"hold\"}}"
}

sdks native "$native" tiny:latest
sdks other "$other" translated

# The backend fails after the head has been sent, and another one takes over.
hold native twin:latest
hold spare twin:latest
chat moved /v1/chat/completions twin --http2-prior-knowledge
client=$last
await 'three heartbeats' has_heartbeats moved 3
has_backend() {
	first=$("$bin/droverctl" -d "$work/run" -j trace "$1" |
	    jq -er '.requests[0].backend | select(length > 0)')
}
await 'the backend of the request' has_backend moved
[ "$first" = native ] && second=spare || second=native
mock_set "$first" '{"faults": {"twin:latest": "drop"}}'
mock_set "$second" '{"faults": {}}'
wait "$client" || fail 'the retried stream is incomplete'
grep -q '^data: \[DONE\]' "$work/moved.log" || fail 'the retry has no end'
logged moved '.attempts == 2 and .state == "done" and .ttft_ms >= 300'

# The client has status 200, but the log has the error.
hold native tiny:latest
chat late /api/chat tiny -D "$work/late.head"
client=$last
chat webui /api/chat tiny -A 'Python/3.11 aiohttp/3.12.15'
webui=$last
# curl gets no early heartbeat, except behind a proxy.
agent=curl/8 chat script /api/chat tiny --fail
script=$last
agent=curl/8 chat nginx /api/chat tiny --http1.0
for name in late nginx; do
	await "a heartbeat for $name" test -s "$work/$name.log"
done
# HAProxy and a newer nginx only rewrite the head.
body='{"model": "tiny", "prompt": "a"}'
length="Content-Length: ${#body}"
for head in "host: localhost|user-agent: curl/8|${length,,}" \
    "Host: localhost|$length|User-Agent: curl/8"; do
	exec {proxy}<>"/dev/tcp/127.0.0.1/${router##*:}"
	printf 'POST /api/generate HTTP/1.1\r\n%s\r\n\r\n%s' \
	    "${head//|/$'\r\n'}" "$body" >&"$proxy"
	read -r -t 60 _ status _ <&"$proxy" && [ "$status" = 200 ] ||
	    fail "no heartbeat for $head"
	exec {proxy}>&-
done
await 'a heartbeat for Open WebUI' test -s "$work/webui.log"
mock_set native '{"faults": {"tiny:latest": "fail"}}'
wait "$client" || fail 'the failed stream did not end properly'
grep -qi '^X-Accel-Buffering: no' "$work/late.head" || fail 'nginx would buffer'
jq -e '. == {error: "The server had an error."}' "$work/late.log" ||
    fail 'the stream does not consist of the error'
wait "$script" && fail 'curl --fail has succeeded'
wait "$webui" || fail 'the stream of Open WebUI did not end properly'
jq -e '.message.content == "Error: " + .error' "$work/webui.log" ||
    fail 'Open WebUI would show an empty reply'
logged late '.status == 500 and .state == "failed"'

hold native kept:latest
chat stored /v1/chat/completions kept
client=$last
await 'a heartbeat' has_heartbeats stored 1
mock_set native '{"faults": {}}'
wait "$client" || fail 'the stored stream is incomplete'
# The response is cached after it has been sent, but before it is logged.
logged stored '.cache == "miss"'
chat hit /v1/chat/completions kept
wait "$last" || fail 'the cached stream is incomplete'
logged hit '.cache == "hit"'
grep -v '^: ' "$work/stored.log" | cmp - "$work/hit.log" ||
    fail 'the cache has stored a heartbeat'

# Neither a non-streaming request nor one from another cluster gets a heartbeat,
# although both are older than a stream that has had three.
hold native tiny:latest
chat cluster /v1/chat/completions tiny -H 'Drover-Hops: 1'
start whole curl -sSN "$router/api/generate" \
    -d '{"model": "tiny", "prompt": "a", "stream": false}'
are_held() {
	"$bin/droverctl" -d "$work/run" -j requests | jq -e \
	    '[.requests[] | select(.state | test("running|waiting"))][1]'
}
await 'both requests' are_held
chat younger /v1/chat/completions tiny
await 'three heartbeats' has_heartbeats younger 3
[ ! -s "$work/cluster.log" ] && [ ! -s "$work/whole.log" ] ||
    fail 'a request got a heartbeat that it must not get'
mock_set native '{"faults": {}}'

# A stream also gets heartbeats while it waits to be resumed.
hold llama own
hold heir own
chat resumed /v1/chat/completions own
client=$last
await 'the backend of the request' has_backend resumed
[ "$first" = llama ] && second=heir || second=llama
mock_set "$first" '{"faults": {"own": "cut"}}'
# follows_token ID TEXT
follows_token() {
	grep -A 2 "\"content\":\"$2\"" "$work/$1.log" | finds '^: keep-alive$'
}
await 'a heartbeat after the last token' follows_token resumed ' w1'
mock_set "$second" '{"faults": {}}'
wait "$client" || fail 'the resumed stream is incomplete'
logged resumed '.attempts == 2 and .resumed == 1 and .state == "done"'

# These responses pause after their first chunk.  An incomplete event and a
# non-streaming response without a length must get no heartbeat.
for name in llama heir; do
	mock_set "$name" '{"faults": {"own": "hold"}, "replies": [
	    {"match": "^POST /infill", "faulty": true,
	    "chunks": [["data: {\"content\":\"a\"}\n", 1]]},
	    {"match": "^POST /completion", "faulty": true,
	    "chunks": [["data: {\"content\":\"a\"}\n\n", 1]]},
	    {"match": "^POST /v1/completions", "faulty": true,
	    "media": "application/json", "chunks": [["{\n\n", 1]]}]}'
done
chat partial /infill own
await 'a part of an event' test -s "$work/partial.log"
start chunked curl -sSN "$router/v1/completions" \
    -d '{"model": "own", "prompt": "a"}'
await 'a part of the response' test -s "$work/chunked.log"
chat complete /completion own
await 'three heartbeats' has_heartbeats complete 3
await 'a heartbeat after the event' follows_token complete a
! grep -A 9 '{' "$work/partial.log" "$work/chunked.log" | finds keep-alive ||
    fail 'a heartbeat has corrupted a response'
mock_set llama '{"faults": {}}'
mock_set heir '{"faults": {}}'

# A comment does not reset the idle timer of Codex.
hold native tiny:latest
start codex curl -sSN -A codex_exec/0.177.0 "$router/v1/responses" \
    -d '{"model": "tiny", "stream": true, "input": "a"}'
await 'an event for Codex' grep -q '^event: keepalive' "$work/codex.log"
mock_set native '{"faults": {}}'

# Codex disconnects after the last event, before the response has ended.
for name in llama heir; do
	mock_set "$name" '{"faults": {"own": "hold"}, "replies": [
	    {"faulty": true, "match": "^POST /v1/responses",
	    "chunks": [["data: {\"type\":'\
'\"response.completed\",\"response\":{\"usage\":{\"input_tokens\":77,'\
'\"output_tokens\":3}}}\n\n", 1]]}]}'
done
chat final /v1/responses own
await 'the last event' grep -q completed "$work/final.log"
kill "$last"
logged final '.state == "done" and .prompt_tokens == 77'
mock_set llama '{"faults": {}}'
mock_set heir '{"faults": {}}'

# Ollama's command line disconnects after an error in the same way.
mock_set native '{"faults": {"tiny": "hold"}, "replies": [{"faulty": true,
    "match": "^POST /api/pu(sh|ll)", "media": "application/x-ndjson",
    "chunks": [["{\"status\":\"pushing manifest\"}\n", 1],
    ["{\"error\":\"digest mismatch\"}\n", 1]]}]}'
for verb in push pull; do
	chat $verb /api/$verb tiny -H 'Drover-Backend: n1/native'
	await "the error of the $verb" grep -q mismatch "$work/$verb.log"
	kill "$last"
	logged $verb '.state == "failed"'
done
await 'the event of the failed pull' output_has '"pull.failed"' \
    "$bin/droverctl" -d "$work/run" -j events
mock_set native '{"faults": {}, "replies": []}'

# Codex shows an error after the first event only in this form.
for name in llama heir; do
	mock_set "$name" '{"replies": [{"match": "^POST /v1/responses",
	    "chunks": [["data: {\"type\":\"response.created\"}\n\n", 1],
	    ["{\"error\":\"no memory\"}\n", 1]]}]}'
done
chat broken /v1/responses own
wait "$last" || true
grep -A 1 '^event: response.failed' "$work/broken.log" | finds 'no memory' ||
    fail "Codex would not show the error: $(cat "$work/broken.log")"

mock_set native '{"faults": {"new": "hold"}, "replies": [{"faulty": true,
    "match": "^POST /api/pull", "media": "application/x-ndjson",
    "chunks": [["{\"status\":\"pulling manifest\"}\n", 1]]}]}'
chat pull /api/pull new -H 'Drover-Backend: native'
await 'a heartbeat in the pull' grep -q '^ ' "$work/pull.log"
mock_set native '{"faults": {}}'
wait "$last" || fail 'the pull did not end properly'
jq -se 'last.error' "$work/pull.log" ||
    fail 'the aborted pull lacks its error'

# The backend pauses after its first token.
mock_set other '{"token_time": 600}'
chat paused /v1/chat/completions translated
await 'a heartbeat after the token' follows_token paused ' w0'

kill "$last"
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"
router_run '  heartbeat_time: 0s' 'backends:' '  - name: native' \
    "    url: $native"
await 'the router to serve the model' model_answers

# Without streaming, only the server's timings show the first token.
mock_set native '{"token_time": 0.1}'
for path in api/chat v1/chat/completions; do
	curl -fsS -H "X-Request-Id: ${path%%/*}" "$router/$path" -d '{
	    "model": "tiny", "stream": false,
	    "messages": [{"role": "user", "content": "a"}]}' >/dev/null
done
logged api '.ttft_ms >= 0 and .ttft_ms + 50 < .duration_ms'
logged v1 '.tokens > 0 and .ttft_ms == null'

hold native tiny:latest
chat off /v1/chat/completions tiny
has_waited() {
	"$bin/droverctl" -d "$work/run" -j trace off |
	    jq -e '.requests[0].duration > 600'
}
await 'the request to wait' has_waited
[ ! -s "$work/off.log" ] || fail 'heartbeats cannot be disabled'
