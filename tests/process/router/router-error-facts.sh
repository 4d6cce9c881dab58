#!/bin/bash
# The router names a known error wherever it occurs in a message.  A client that
# gives up on a frozen server counts as an error, and its trace says why.  An
# ordinary cancellation is no error.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/hosted-library.sh"

replies=$(jq -nc '[{match: "case-long", status: 500, body: {error: {message:
    ("the runner has stopped. " * 20 + "CUDA error: out of memory")}}}]')
start_provider server small "replies=$replies"
server=$last
router_run 'backends:' "  - {name: b, slots: 1, url: \"$provider\"}"

# shown SEGMENT TABLE FILTER: some row of the table matches.
shown() {
	"$bin/droverstat" -d "$work/run" -S "$1" -j -t "$2" \
	    >"$work/table.log" &&
	    jq -e "any(.tables.$2[]; $3)" "$work/table.log" >/dev/null
}

# send ID SECONDS STREAM: send the ID as the prompt, with that timeout.
send() {
	curl -sf --max-time "$2" -H "X-Request-Id: $1" \
	    "$router/v1/chat/completions" \
	    -d "$(chat_body small "$1" "\"stream\": $3")"
}

await "a response" send first 30 false
! send case-long 30 false || fail "the server has sent no error"
await "the name of the error" shown router progress \
    '(.last_name | test("memory")) and
    (.last_quotation | startswith("the runner has stopped."))'
errors=$("$bin/droverstat" -d "$work/run" -S router -j -t traffic |
    jq '.tables.traffic[0].errors')

clients=()
for client in 1 2 3; do
	start "client$client" curl -s "$router/v1/chat/completions" \
	    -d "$(chat_body small hold:small)"
	clients+=("$last")
done
await "the reason for a wait" shown router request \
    '.ahead == 1 and (.why | startswith("waiting for "))'
kill "${clients[@]}"
await "cancellations without an error" shown router traffic \
    ".abandoned == 3 and .errors == $errors"

kill -STOP "$server"
await "a silent backend" shown core backend '.state == "silent"'

# The router learns of the silence a moment after the core.
is_explained() {
	local id=late-$SRANDOM
	! send "$id" 1.5 "$1" || fail "the frozen server has responded"
	await "the trace" output_has 'was cancelled\|failed' ctl trace "$id"
	output_has 'went to waiting for an unresponsive server' ctl trace "$id"
}
for stream in false true; do
	await "the cause, with stream $stream" is_explained $stream
done
await "two more errors" shown router traffic ".errors >= $errors + 2"
kill -CONT "$server"
