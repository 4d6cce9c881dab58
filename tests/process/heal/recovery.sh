#!/bin/bash
# A restarted server gets the very next request.  A truncated prompt, a load
# error inside a stream and a failing host without droverd are each reported.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

port=$(free_port)
mock_server one ollama "$port" tiny
server=$last
mock_server swap llama-swap 0 good,broken
routers=yes router_lines='  outage_time: 0s' configure n1 'backends:' \
    '  - name: one' "    url: http://127.0.0.1:$port" \
    '  - name: swap' "    url: $mock_url"
run_node n1

# post PATH MODEL [MEMBERS]: print the response and its status.
post() {
	curl -sS --noproxy '*' --max-time 30 -w ' %{http_code}\n' \
	    "http://$(router_of n1)$1" \
	    -d "{\"model\": \"$2\", \"prompt\": \"a\"${3:+, $3}}" | tr -d '\n'
}

# has_fault CLASS FILTER: the filter accepts a confirmed fault of that class.
has_fault() {
	has n1 faults "any(.faults[]; .class == \"$1\" and
	    .state != \"suspected\" and $2)"
}

echo "no request is refused once the only replica is back"
await "the model to work" output_has ' 200$' post /api/generate tiny
kill -KILL "$server"
await "the crash" has_fault backend.crash '.target == "n1/one"'
output_has ' 503$' post /api/generate tiny || fail "a dead server responded"
mock_server again ollama "$port" tiny
server=$last
output_has ' 200$' post /api/generate tiny || fail "the old error was repeated"
await_within 30 "the crash to end" has_fault backend.crash '.end_ms > 0 and
    (.text | contains("not verified") | not)'

echo "a prompt that fills the context is marked and reported"
mock_set again '{"replies": [{"match": "POST /api/generate.*num_ctx",
    "body": {"response": "b", "done": true, "prompt_eval_count": 1000000}}]}'
post /api/generate tiny '"options": {"num_ctx": 1000001}' >/dev/null
post /api/generate tiny '"options": {"num_ctx": 1000000}' >/dev/null
await "prompt.truncated" has_fault prompt.truncated \
    '(.text | test("tiny.*num_ctx"))'
count_truncated() {
	find "$work" -name access.log -exec grep -c '"truncated":true' {} +
}
await "one mark in the access log" output_has '^1$' count_truncated

echo "a load error after status 200 reaches the client, and blames the model"
mock_set swap "$(jq -n '{replies: [{match: "POST.*broken", chunks: [
    ["data: \({choices: [{delta: {reasoning_content: "."}}]})\n\n", 3],
    [({src: "llama-swap", error: {message: "unspecific error: exited"}} |
    tojson), 1]]}]}')"
for _ in 1 2 3; do
	output_has 'data: {"error".*unspecific' post /v1/chat/completions \
	    broken '"stream": true,
	    "messages": [{"role": "user", "content": "a"}]' ||
	    fail "the client did not get the error"
done
await "model.failing" has_fault model.failing '.device == "broken"'
has n1 faults 'any(.faults[]; .class == "backend.crash" and
    .state != "suspected" and .target == "n1/swap") | not' ||
    fail "the server is blamed"

echo "Ollama's status 400 for a model that has worked is a failure"
await "the model to work" output_has ' 200$' post /api/generate tiny
mock_set again '{"replies": [{"match": "POST /api/(generate|embed)",
    "status": 400, "body": {"error": "tiny does not support generate"}}]}'
is_reported() {
	post /api/generate tiny >/dev/null
	has_fault requests.failing '.device == "tiny"'
}
await "requests.failing" is_reported

echo "one failed request on a host is checked by canaries"
mock_server mac ollama 0 far
ctl n1 host add mac "$mock_url"
# Until the router lists the model, it would also try the other servers.
await "the host's model" output_has '"far:latest"' \
    curl -sS --noproxy '*' --max-time 30 "http://$(router_of n1)/api/tags"
await "the host to work" output_has ' 200$' post /api/generate far
mock_set mac '{"faults": {"far:latest": "fail"}}'
output_has ' 500$' post /api/generate far || fail "the host still works"
await "a fault" has_fault requests.failing '.device == "host/mac"'

echo "a fault that nothing can test ends as not verified"
kill -KILL "$server"
await "the second crash" has_fault backend.crash '.end_ms == 0'
mock_server third ollama "$port" tiny
await "the remark" has_fault backend.crash '.end_ms > 0 and
    (.text | contains("not verified"))'
