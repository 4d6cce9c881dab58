#!/bin/bash
# Use a real llama-server that requires an API key.  Without the right key, it
# is in the error state and gets no requests.  With the key, probes, client
# requests and repairs work, and the key is not disclosed anywhere.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
real_install
cleanup_test() {
	real_end
}

key=sesame-$$-$RANDOM
mkdir "$work/server"
echo $key >"$work/server/keys"
real_start llama-server 0 --api-key-file "$work/server/keys"

backend_says() {
	output_has "$1" "$bin/droverstat" -1 -d "$work/run" -t backend -j
}
asked() {
	grep -c 'POST ' "$work/server-$real_port.log" || true
}
run_with() {
	router_run 'backends:' '  - name: tiny' "    url: $real_url" \
	    "    command: $work/llama-server-$real_port" "$@"
}

# A missing key is reported, and no request is routed to the backend.
router_run '  queue_time: 1s' 'backends:' '  - name: tiny' \
    "    url: $real_url" "    command: $work/llama-server-$real_port"
await "the reason for the error" backend_says 'requires a key (401)'
backend_says '"state": *"error"' || fail "the backend is not in the error state"
await "the event" grep -q 'backend.error.*requires a key' "$work/droverd.log"
await "the router to start" grep -q 'router: up' "$work/droverd.log"
generate 1 >"$work/refused.log" || fail "no response from the router"
no_match -q '"done":true' "$work/refused.log" || fail "the request was served"
[ "$(asked)" = 0 ] || fail "the backend received a request"
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"

# A missing key file is reported but does not prevent the start, and a wrong key
# is reported too.  The right key takes effect at the next reload.
run_with "    key_file: $work/key"
# Match the whole message, because the previous segment has its first half.
await "the reason for the error" backend_says \
    'requires a key (401), but key_file is unreadable'
grep -q 'key_file: .* cannot be read' "$work/droverd.log" ||
    fail "the unreadable key file is not logged"
echo wrong >"$work/key"
kill -HUP "$droverd"
await "the backend to refuse the key" backend_says 'refuses the key'
printf '%s\n' $key >"$work/key"
kill -HUP "$droverd"
await "a response to a client" model_answers
backend_says '"state": *"up"' || fail "the backend is not up"
backend_says '"version": *"b[0-9]' || fail "/props was not read"

# The client's own key is not forwarded.
generate 1 -H 'Authorization: Bearer another' | grep -q '"done":true' ||
    fail "the client's key reached the backend"

# A restart uses the key to verify that the server generates a token.
timeout 60 "$bin/drover-effector" --act "$work/state" "$work/drover.conf" \
    backend.restart n1 1.1.1 5 n1/tiny '' 0 >"$work/effect.log" 2>&1 ||
    fail "backend.restart: $(cat "$work/effect.log")"
grep -q 'the backend generates' "$work/effect.log" || fail "$(cat "$work/effect.log")"
await "a response after the restart" model_answers

# The key must not appear in a segment, a log, the state or a response.
"$bin/droverctl" -d "$work/run" config >"$work/config.log" ||
    fail "config: $?"
no_match -rlF -- "$key" "$work/run" "$work/state" "$work/config.log" \
    "$work/droverd.log" "$work/effect.log" || fail "the key appears in a file"
pgrep -af drover >"$work/commands"
no_match -F -- "$key" "$work/commands" || fail "the key is in a command line"
