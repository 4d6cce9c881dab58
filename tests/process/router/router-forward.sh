#!/bin/bash
# The router streams responses from a real Ollama as they are generated, also
# while the core is killed, while the router is replaced, and right after the
# router is killed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
. "$tests/lib/conformance-library.sh"
allow_crash KILL core router

real_install
real_start ollama 0 OLLAMA_NUM_PARALLEL=2
router_run '  stop_time: 1h' 'backends:' '  - name: tiny' "    url: $real_url"
await "the router to serve the backend's model" model_answers

# The client gets the server's complete response.
generate 500 >"$work/long" || fail 'a stream was cut'
[ "$(wc -l <"$work/long")" -eq 501 ] ||
    fail 'expected 500 tokens and a final line'
tail -n 1 "$work/long" | grep -q '"eval_count":500' ||
    fail 'the stream has no final line'

# Tokens are relayed at once, and a client that disconnects cancels the
# generation.
slot_is_free() {
	jq -se 'any(.state == "cancelled" and .tokens < 3900)' \
	    "$work/state/access.log" &&
	    "$bin/droverstat" -d "$work/run" -j -t route |
	    jq -e '.tables.route | any(.requests >= 3 and .in_flight == 0)'
}
leave "$router" slot_is_free
grep -q '"done":false' "$work/left" || fail 'no first token'
model_answers || fail 'no response after an abandoned request'

# Killing the core does not affect running or new requests.
generate 300 >"$work/coreless" &
stream=$!
await_within 20 'the first tokens' [ -s "$work/coreless" ]
pkill -STOP -P "$real_pid"
old=$(pid_of core)
kill -KILL "$old"
pkill -CONT -P "$real_pid"
for _ in 1 2 3 4 5; do
	model_answers || fail 'no response without a core'
done
wait $stream || fail 'a stream was cut with the core'
tail -n 1 "$work/coreless" | grep -q '"eval_count":300' ||
    fail 'the stream has no final line'
await 'another core' runs_anew core "$old"
backend_is_shown() {
	"$bin/droverstat" -d "$work/run" -j |
	    jq -e '.tables.backend[0].state == "up"' >/dev/null
}
asked=0
until [ $asked -ge 5 ] && backend_is_shown; do
	model_answers || fail 'no response while the core starts'
	asked=$((asked + 1))
done

# When the router is replaced, the old one finishes its running response.
generate 1500 >"$work/replaced" &
stream=$!
await_within 20 'the first tokens' [ -s "$work/replaced" ]
# Stop Ollama's runner, so that the stream outlasts the replacement.
pkill -STOP -P "$real_pid"
old=$(pid_of router)
kill -USR2 "$droverd"
while ! runs_anew router "$old"; do
	curl -sS "$router/api/version" >/dev/null ||
	    fail 'a connection was refused'
done
kill -0 $stream || fail 'the stream ended too early for the test'
pkill -CONT -P "$real_pid"
model_answers || fail 'no response from the new router'
wait $stream || fail 'a stream was cut by a replacement'
tail -n 1 "$work/replaced" | grep -q '"eval_count":1500' ||
    fail 'the stream has no final line'
await 'the old router to exit' gone "$old"

# A killed router restarts at once, and new connections wait for it.  The core
# is stopped to show that the new router does not depend on it.
old=$(pid_of router)
core=$(pid_of core)
kill -STOP "$core"
kill -KILL "$old"
curl -sS --max-time 20 "$router/api/version" >/dev/null ||
    fail 'refused after the router was killed'
grep -q 'router: killed by signal 9 .*starting it again in 0\.0 s' \
    "$work/droverd.log" || fail 'the restart of the router was delayed'
model_answers || fail 'the next router does not know the models'
kill -CONT "$core"

# An idle droverd exits without waiting for stop_time, which is an hour.
kill -TERM "$droverd"
await 'droverd to exit' gone "$droverd"
wait "$droverd" || fail "droverd exited with status $?"
