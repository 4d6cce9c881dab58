#!/bin/bash
# A model that cannot be loaded raises a fault and is retried with a back-off.
# A forced drain and a crash each raise one fault for all of a node's models.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

mock_server models ollama 0 'm1-{1..300}'
models=$last
routers=yes configure n1 'backends:' '  - name: one' \
    "    url: $mock_url" \
    'circuit_breaker:' '  reset_timeout: 2s'
run_node n1

# post PATH MODEL [MEMBERS]: print the response and its status.
post() {
	curl -sS --noproxy '*' --max-time 30 -w ' %{http_code}\n' \
	    "http://$(router_of n1)$1" \
	    -d "{\"model\": \"$2\", \"prompt\": \"a\"${3:+, $3}}" | tr -d '\n'
}

# active CLASS FILTER: the filter accepts the list of its open faults.
active() {
	has n1 faults "[.faults[] | select(.class == \"$1\" and
	    .state != \"suspected\" and .end_ms == 0)] | $2"
}

expect_error() {
	local response
	response=$(post "$@")
	[[ $response == *"$error"*' 500' ]] || fail "$1: $response"
}

attempts() {
	grep -c '^fault unloadable' "$work/models.log"
}

await "the model to work" output_has ' 200$' post /api/generate m1-2

mock_set models '{"faults": {"m1-1:latest": "unloadable"}}'
error='unable to load model: /blobs/sha256-0'
began=$SECONDS
for _ in 1 2 3 4 5; do
	expect_error /api/generate m1-1
	expect_error /api/generate m1-1 '"stream": false'
	expect_error /api/embeddings m1-1
	expect_error /v1/completions m1-1
done
[ "$(attempts)" -le $((4 + (SECONDS - began) / 2)) ] ||
    fail "20 requests caused $(attempts) attempts to load the model"
await "model.failing" active model.failing "length == 1 and
    .[0].device == \"m1-1:latest\" and (.[0].text | contains(\"$error\"))"
output_has ' 200$' post /api/generate m1-2 || fail "another model fails"
has n1 faults 'all(.faults[]; .class == "model.failing" or
    .severity == "info" or (.target != "n1/one"))' ||
    fail "the backend is blamed: $(ctl n1 faults)"

mock_set models '{"faults": {}}'
await "a trial to succeed" output_has ' 200$' post /api/generate m1-1
await_within 30 "model.failing to clear" active model.failing 'length == 0'

ctl n1 drain n1 -r fans --force n1 >/dev/null </dev/null
# The drain matters only once a client of the router is turned away.
is_turned_away() {
	! curl -sf --noproxy '*' --max-time 3 -o /dev/null \
	    "http://$(router_of n1)/api/generate" -d '{"model": "m1-2"}'
}
await "a request to fail" is_turned_away
await "one fault for the drain" active model.unavailable 'length == 1 and
    (.[0].text | test("m1-1:latest.* more: node n1 is drained"))'
ctl n1 undrain n1 -r fans >/dev/null
await_within 30 "that fault to clear" active model.unavailable 'length == 0'

kill -KILL "$models"
await "the crash to be the cause" has n1 faults '.faults |
    [.[] | select(.class == "backend.crash").id] ==
    [.[] | select(.class == "model.unavailable" and .end_ms == 0).cause] and
    any(.class == "backend.crash")'
