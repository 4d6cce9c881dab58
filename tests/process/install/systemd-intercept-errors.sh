#!/bin/bash
# The traces of intercepted clients give the cause if a real Ollama is frozen or
# cannot load its model, even once their requests bypass the scheduler.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/intercept-library.sh"

add_machine n1
install_ollama n1
on n1 /srv/share/drover/install --intercept >"$work/install.log" 2>&1
await_within 90 'the model' has n1 models '.models | length == 1'
await 'a response' gets '200 n1/ollama' local 11434/api/generate -d "$short"

# trace_says PATTERN BODY: send a request, and check the summary of its trace.
trace_says() {
	local id=r$SRANDOM
	answer local 11434/api/generate -H "X-Request-Id: $id" -d "$2" || true
	await 'the trace' output_has '^The request' \
	    on n1 droverctl trace "$id"
	on n1 droverctl trace "$id" | sed -n 1p | tee "$work/trace.log"
	grep -q "$1" "$work/trace.log" || fail "the trace lacks \"$1\""
}

has_errors() {
	on n1 droverstat -j -t traffic | jq -e ".tables.traffic |
	    map(select(.source != \"direct\"))[0].errors == $1"
}

on n1 systemctl kill -s STOP ollama
await_within 90 'the fault' output_has backend.stuck on n1 droverctl faults
for body in "$short" "${short/false/true}"; do
	patience=8 trace_says 'an unresponsive server, n1/ollama' "$body"
done
await 'two errors' has_errors 2
on n1 systemctl kill -s CONT ollama

on n1 find /usr/share/ollama -path '*/blobs/*' -size +20k \
    -exec truncate -s -4096 {} +
set_ollama
await 'the recovery' backend_is n1 ollama '.state == "up"'
bypasses_scheduler() {
	for _ in 1 2 3 4; do
		answer local 11434/api/generate -d "$short"
	done
	on n1 droverstat -j -t request | jq -e 'any(.tables.request[];
	    .attempts == 0 and (.why | contains("exceeds file size")))'
}
await 'the error of an unscheduled request' bypasses_scheduler

# Nothing listens on the machine's port 9.
expect '200 n1/ollama' local 11434/api/pull \
    -d '{"model": "127.0.0.1:9/library/other"}'
await 'the failed pull' output_has 'pull.failed.*library/other.*refused' \
    on n1 droverctl events
output_lacks models.changed on n1 droverctl events ||
    fail 'a failed pull has changed the models'
