#!/bin/bash
# Each direct request to a real Ollama and llama-server is counted once, with
# its model and program, while capture is turned off and its readers fail.
# Only Ollama has a log.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
. "$tests/lib/capture-library.sh"
export DROVER_RUNTIME_DIRECTORY=$work/run

start_drover() {
	router_run 'backends:' '  - name: ollama' "    url: $ollama" \
	    "    log: $work/server-${ollama##*:}.log" \
	    '  - name: llama' "    url: $llama"
}

start_llama() {
	real_start llama-server "$1" --alias small
	llama=$real_url
	llama_pid=$real_pid
}

# post URL BODY [CURL OPTION...]
post() {
	curl -sN -m 120 -A notes/1.0 -o /dev/null -d "$2" "${@:3}" "$1"
}

# ask MODEL...: send a request to Ollama for each.
ask() {
	local model
	for model; do
		post "$ollama/api/generate" '{"model": "'"$model"'",
		    "prompt": "Hi", "options": {"num_predict": 5}}' -f
	done
}

# complete_at URL MODEL
complete_at() {
	post "$1/v1/completions" '{"model": "'"$2"'", "prompt": "Hi",
	    "max_tokens": 5, "ignore_eos": true}' -f
}

# shows TABLE FILTER
shows() {
	"$bin/droverstat" -1 -j -t "$1" >"$work/table.log" &&
	    jq -e ".tables.$1 | $2" "$work/table.log" >/dev/null
}

# counted PATTERN REQUESTS: check the direct requests for some models.
counted() {
	shows traffic "map(select(.source == \"direct\" and
	    (.model | test(\"$1\"))).requests) | add == $2"
}

says() {
	"$bin/droverctl" status >"$work/status.log" 2>&1 &&
	    grep -E "$1" "$work/status.log"
}

await_readers() {
	await 'both readers' says '^capture +on for n1/llama,? n1/ollama'
}

# has_other_readers PIDS
has_other_readers() {
	[ "$(capture_readers | grep -cvxF "$1")" -eq 2 ]
}

is_log_open() {
	local reader parser
	for reader in $(pgrep -f "^drover-effector --log $work/state "); do
		parser=$(pgrep -P "$reader") &&
		    [ -n "$(find "/proc/$parser/fd" -lname "$work/server-*")" ] &&
		    grep -q '^State:.S' "/proc/$parser/status" && return
	done
	return 1
}

real_install
real_start ollama 0 OLLAMA_MAX_LOADED_MODELS=2 OLLAMA_KEEP_ALIVE=-1
ollama=$real_url
ollama_pid=$real_pid
# Models with the same weights would share a runner.
head -c -4 "$real/tiny.gguf" >"$work/second.gguf"
truncate -s +4 "$work/second.gguf"
printf 'FROM %s\nPARAMETER num_thread 1\n' "$work/second.gguf" \
    >"$work/Modelfile"
HOME=$work OLLAMA_HOST=$ollama "$real/bin/ollama" create second \
    -f "$work/Modelfile" >"$work/create.log" 2>&1
post "$ollama/api/generate" '{"model": "tiny"}' -f
post "$ollama/api/generate" '{"model": "second"}' -f
start_llama 0
start_capture
start_drover
await_readers
await 'the models' shows model 'length == 3'
await 'the log' is_log_open

# The log cannot tell two pinned models apart.
ask tiny second:latest tiny
complete_at "$llama" gpt-4
await 'a routed response of Ollama' model_answers
await 'a routed response of llama-server' complete_at "$router" small
post "$ollama/api/chat" '{"model": "absent", "messages": []}'
post "$ollama/v2/chat" '{"model": "tiny"}'
await 'the mistakes' shows request 'any(.model == "absent" and
    .program == "notes" and (.why | test("not found"))) and
    any(.endpoint == "/v2/chat")'
await 'the first requests' counted . 5
if ! counted ^tiny 2 || ! counted ^second 1 || ! counted ^small 1; then
	fail 'a request has the wrong model'
fi
shows bypass 'map(.coverage) == ["capture", "capture"]' ||
    fail 'the coverage is wrong'

# This request runs until its client leaves.
runners=$(pgrep -P "$ollama_pid")
# shellcheck disable=SC2086
kill -STOP $runners
start client curl -sN -A editor/2 "$ollama/api/generate" \
    -d '{"model": "second", "prompt": "Hi"}'
await 'a running request' shows request 'any(.state == "running" and
    .key == "127.0.0.1" and .model == "second:latest")'
shows request_progress 'any(.program == "editor")' || fail 'it has no program'
kill "$last"
await 'its cancellation' shows request 'any(.state == "cancelled" and
    .program == "editor")'
# shellcheck disable=SC2086
kill -CONT $runners

# The log counts what a stopped reader misses, even if that reader resumes.
readers=$(capture_readers)
# shellcheck disable=SC2086
kill -STOP $readers
ask tiny tiny
await 'the log to stand in' counted . 8
await 'new readers' has_other_readers "$readers"
# shellcheck disable=SC2086
kill -CONT $readers 2>/dev/null || :
await_readers

kill "$llama_pid"
await 'llama-server to exit' gone "$llama_pid"
await 'its reader to be missed' says '^capture +on for n1/ollama$'
start_llama "${llama##*:}"
await_readers
complete_at "$llama" small
await 'a request to the new server' counted ^small 2

# The next droverd reads the log's last lines again.
ask second
await 'the last captured request' counted . 10
kill -TERM "$droverd"
wait "$droverd"
stop_capture
start_drover
await 'the log' is_log_open
await 'the models' shows model 'length == 3'
ask tiny second tiny
await 'the advice' says 'sudo droverctl capture on'
counted . 3 || fail 'a request was counted again after the restart'

start_capture
await_readers
ask second
await 'capture to be on again' counted ^second 1
counted . 4 || fail 'a request was counted twice'
