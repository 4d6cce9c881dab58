#!/bin/bash
# droverd does not keep idle model servers awake.  Ollama unloads its model, and
# llama-server goes to sleep, at the same time as without droverd.  Both get
# very few probes meanwhile.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
real_install
export DROVER_RUNTIME_DIRECTORY=$work/run
mkdir -m 0700 "$work/run" "$work/state"
stay_s=12

now_ms() {
	echo $(($(date +%s%N) / 1000000))
}

ask_ollama() {
	real_post /api/generate '{"model":"tiny","prompt":"a b c",
	    "stream":false,"options":{"num_predict":3}}' >/dev/null
}

ask_llama() {
	real_post /completion '{"prompt":"a b c","n_predict":3}' >/dev/null
}

# Check for the runner's exit, because a request would disturb the server.
ollama_rests() {
	! pgrep -P "$real_pid" -f 'runner --model'
}

times_asleep() {
	grep -c 'entering sleeping state' "$work/server-$llama_port.log" ||
	    true
}

llama_rests() {
	[ "$(times_asleep)" -gt "$slept" ]
}

# rests SERVER: succeed if it is asleep, and otherwise set $awake to now.
rests() {
	local now
	now=$(now_ms)
	"$1_rests" || { awake=$now; false; }
}

# rest_ms SERVER: print the time from the end of a request until the server
# sleeps, as MIN-MAX, because this script may stall at either end.  The first
# request loads the model, so that the second is short.
rest_ms() {
	local sent answered awake
	"ask_$1"
	sent=$(now_ms)
	"ask_$1"
	answered=$(now_ms)
	awake=$sent
	slept=$(times_asleep)
	await_within 40 "$1 to unload its idle model" rests "$1"
	[ "$awake" -gt "$answered" ] || awake=$answered
	echo "$((awake - answered))-$(($(now_ms) - sent))"
}

# same SERVER ALONE WITH: droverd neither shortens nor extends the idle period
# by more than a second.  Returns 1 if the server rested late.
same() {
	echo "$1: rests after $2 ms alone, $3 ms with droverd"
	[ -n "$3" ] && [ "${3#*-}" -ge $((stay_s * 1000 - 1000)) ] ||
	    fail "$1 went idle at a different time"
	[ $((${3%-*} - ${2#*-})) -le 1000 ]
}

start_servers() {
	real_start ollama 0 OLLAMA_KEEP_ALIVE=${stay_s}s
	ollama_pid=$real_pid ollama_url=$real_url ollama_port=$real_port
	real_start llama-server 0 --sleep-idle-seconds $stay_s
	llama_pid=$real_pid llama_url=$real_url llama_port=$real_port
}

use() {
	eval "real_pid=\$${1}_pid real_url=\$${1}_url real_port=\$${1}_port"
}

up() {
	[ "$("$bin/droverctl" -j backends |
	    jq '[.backends[] | select(.state == "up")] | length')" -eq 2 ]
}

asked() {
	grep -c 'GET ' "$work/server-$ollama_port.log" || true
}

start_servers
use ollama
ollama_alone=$(rest_ms ollama)
use llama
llama_alone=$(rest_ms llama)
kill -TERM "$ollama_pid" "$llama_pid"
await "both servers to exit" gone "$llama_pid"

# A stalled server also rests late.  A defect in droverd does so every time, so
# start again with new processes before failing.
for attempt in 1 2 3; do
	start_servers
	router_run 'backends:' '  - name: one' "    url: $ollama_url" \
	    '  - name: two' "    url: $llama_url"
	await "droverd to see both" up
	late=
	use ollama
	same ollama "$ollama_alone" "$(rest_ms ollama)" || late=ollama
	since=$SECONDS before=$(asked)
	use llama
	same llama "$llama_alone" "$(rest_ms llama)" || late=llama
	[ -n "$late" ] || break
	[ "$attempt" -lt 3 ] || fail "$late went idle at a different time"
	kill -TERM "$droverd" "$ollama_pid" "$llama_pid"
	await "droverd to exit" gone "$droverd"
	rm -rf "$work/run" "$work/state"
done
# Allow one probe every ten seconds, plus three after the model is unloaded.
[ $(($(asked) - before)) -le $(((SECONDS - since) / 10 + 4)) ] ||
    fail "Ollama was polled $(($(asked) - before)) times while idle"
await "the server to be shown as asleep" eval '"$bin/droverstat" -j |
    jq -e ".tables.model[] | select(.backend == \"two\") |
    .state == \"stored\""'
