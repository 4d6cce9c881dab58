#!/bin/bash
# A real llama-server and a real Ollama are reported as up, generating, silent
# while stopped, up again, and down after they are killed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"

real_install

# The last line of the log is the current state.
shows() {
	tail -n 1 "$work/watch.log" | grep -q -- "$1"
}

was_seen() {
	grep -q -- "$1" "$work/watch.log"
}

watch() {
	start watch "$DROVER_BUILD/tests/real-watch" "$real_url"
	watch_pid=$last
}

# generate PATH JSON: send a request in the background.
generate() {
	real_post "$1" "$2" >"$work/generated.log" 2>&1 &
	generate_pid=$!
}

# Send one more request and count it in $answers.  A whole response may pass
# between two probes.
seen_at_work() {
	answers=$((answers + 1))
	real_post /completion '{"prompt":"on we go","n_predict":250}' \
	    >>"$work/generated.log" 2>&1
	echo >>"$work/generated.log"
	was_seen "busy=1 .*tokens_per_s=[1-9]"
}

stop_and_go_on() {
	kill -STOP "$real_pid"
	await_within 20 "a stopped server to be silent" shows "state=silent"
	shows "accepts connections, but no response to" ||
	    fail "no reason given"
	kill -CONT "$real_pid"
	await "the server to be up again" shows "state=up"
}

kill_and_restart() {
	kill -KILL "$real_pid"
	await "a killed server to be down" shows "state=down"
	# The first probe after the kill may still get a reset.
	await "the reason" shows " refused"
	real_start "$1" "$real_port"
	await "the new server to be up" shows "state=up kind=$1"
	kill -KILL "$real_pid" "$watch_pid"
}

watch_llama_server() {
	real_start llama-server 0
	watch
	await "a llama-server" \
	    shows "state=up kind=llama-server version=b[0-9]"
	await "its model" shows "models=1 busy=0 slots=2 .* tiny=loaded"
	answers=0
	await "tokens per second while a slot is busy" seen_at_work
	[ "$(grep -c '"tokens_predicted":250' "$work/generated.log")" = \
	    "$answers" ] || fail "expected 250 tokens"
	await_within 20 "the slot to be free and the total to be right" \
	    shows "busy=0 .*tokens_per_s=0 tokens_total=$((answers * 250))"
	stop_and_go_on
	kill_and_restart llama-server
}

watch_ollama() {
	real_start ollama 0
	watch
	await "an Ollama" shows "state=up kind=ollama version=[0-9]"
	await "a stored model" shows "models=0 .* tiny:latest=stored"
	generate /api/generate '{"model":"tiny","prompt":"on we go","stream":false,
	    "options":{"num_predict":128}}'
	await "the model to be loaded" \
	    shows "models=1 .* tiny:latest=loaded"
	wait "$generate_pid"
	grep -q '"eval_count":128' "$work/generated.log" ||
	    fail "expected 128 tokens"
	stop_and_go_on
	kill_and_restart ollama
}

watch_llama_server
watch_ollama
