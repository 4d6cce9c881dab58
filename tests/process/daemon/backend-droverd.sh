#!/bin/bash
# droverd monitors a real llama-server and a real Ollama together, and
# droverstat reflects their state.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"

command -v jq >/dev/null || skip "jq is not installed"
real_install
export DROVER_RUNTIME_DIRECTORY=$work/run
mkdir -m 0700 "$work/run" "$work/state"

# shows BACKEND CONDITION: check the backend's row with a jq condition.
shows() {
	"$bin/droverstat" -j | jq -e ".tables.backend[] |
	    select(.name == \"$1\") | $2" | grep -q true
}

# loaded MODEL: succeed if the segment shows the model as loaded.
loaded() {
	"$bin/droverstat" -j | jq -e ".tables.model[] |
	    select(.name == \"$1\") | .state == \"loaded\"" | grep -q true
}

happened() {
	"$bin/droverstat" -e | grep -q -- "$1.*$2"
}

core_pid() {
	"$bin/droverstat" -j | jq '.tables.process[] |
	    select(.name == "core") | .pid'
}

# stop_and_go_on NAME PID: stop a server, wait until it is reported as silent,
# and let it continue.
stop_and_go_on() {
	kill -STOP "$2"
	await_within 20 "$1 to be silent" shows "$1" '.state == "silent"'
	# A probe may time out before two samples have shown the process as
	# stopped.
	await "the reason for the silence of $1" \
	    shows "$1" '.message | startswith("a server process is stopped")'
	await "the duration of the silence" shows "$1" '.silent_time > 1'
	await "the event" happened backend.silent "$1"
	kill -CONT "$2"
	await "$1 to be up again" shows "$1" '.state == "up"'
}

real_start llama-server 0
llama_pid=$real_pid llama_url=$real_url
real_start ollama 0
ollama_pid=$real_pid ollama_url=$real_url
cat >"$work/drover.conf" <<END
backend:
  probe_interval: 200ms
  probe_timeout: 5s
backends:
  - name: big
    url: $llama_url
  - name: small
    url: $ollama_url
END
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"
droverd=$last

await "the llama-server" shows big \
    '.state == "up" and .kind == "llama-server" and .slots_total == 2'
await "the Ollama" shows small \
    '.state == "up" and .kind == "ollama" and .models_stored == 1'

# An idle server is rarely probed, so keep it busy until that is noticed.  Use
# short responses: on a busy machine it produces fewer than ten tokens per
# second.
real_url=$llama_url
: >"$work/generated.log"
while [ ! -e "$work/seen" ]; do
	real_post /completion '{"prompt":"on we go","n_predict":250}' \
	    >>"$work/generated.log" || exit 1
	echo >>"$work/generated.log"
done &
generate_pid=$!
await "tokens per second" shows big '.tokens > 0 and .slots_busy == 1'
touch "$work/seen"
wait "$generate_pid" || fail "llama-server did not respond"
# The last tokens may go uncounted, because polling would keep an idle server
# awake.
await_within 20 "the backend to be idle after generating" \
    shows big '.tokens_total > 0 and .tokens == 0 and .slots_busy == 0'

real_url=$ollama_url
real_post /api/generate '{"model":"tiny","prompt":"on we go","stream":false,
    "options":{"num_predict":128}}' \
    >"$work/generated.log" 2>&1
await "the model of Ollama to be loaded" loaded tiny:latest

stop_and_go_on big "$llama_pid"
stop_and_go_on small "$ollama_pid"
shows big '.state == "up"' || fail "the other backend is no longer up"

kill -KILL "$llama_pid"
await "a killed server to be down" shows big '.state == "down"'
await "the event" happened backend.down big
shows small '.state == "up"' || fail "the other backend is no longer up"

# SIGPIPE from a write to a closed connection must not kill the core.
core=$(core_pid)
kill -PIPE "$core"
real_port=${llama_url##*:}
real_start llama-server "$real_port"
await "the new server to be up" shows big '.state == "up"'
[ "$(core_pid)" = "$core" ] || fail "SIGPIPE killed the core"
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"
