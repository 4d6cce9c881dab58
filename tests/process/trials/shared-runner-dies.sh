#!/bin/bash
# Ollama's runner dies while it processes a large tool result for Claude Code,
# and a chat is waiting.  Ollama itself keeps running, and starts a new runner
# for the next request.  Users report "model runner has unexpectedly stopped".
# Source: github.com/ollama/ollama, issues 14093, 14983 and 9509.
# Right outcome: Claude Code and the chat each complete if they do so directly,
# and at most 25% plus 5 s later.  A later chat completes.  The access log
# shows the failed or repeated attempt, and its trace names the runner's
# failure.  No fault says that the server is down or hung.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

cpu_ticks() {
	awk '{ print $14 + $15 }' "/proc/$1/stat"
}

has_used() {
	[ "$(cpu_ticks "$1")" -ge "$2" ]
}

# await_work PID: Wait until the process has used another 0.15 s of CPU time.
await_work() {
	await 'the runner to work' has_used "$1" $(($(cpu_ticks "$1") + 15))
}

# crash NAME URL: Set $delay to the time from the crash until both clients have
# ended.
crash() {
	local pids runner since
	# shellcheck disable=SC2016
	agent_user=claude-$1 agent_shell claude 'seq -f "$1" 520 >>notes.txt' \
	    'Test %g of the parser has passed without errors.'
	agent_seconds=70 run_agent "claude-$1" claude "$2" \
	    "$rules What do the notes say?" "${brief[@]}" --verbose \
	    --output-format stream-json &
	pids=($!)
	await "the tool's result" \
	    grep -qs '"type":"tool_result"' "$work/claude-$1.out"
	runner=$(pgrep -n -P "$real_pid" -f 'runner.*--model') ||
	    fail 'cannot find the runner'
	await_work "$runner"
	chat "$2" "chat-$1" 'Good morning' &
	pids+=($!)
	await_work "$runner"
	kill -KILL "$runner"
	since=$(now_ms)
	no_match -q "$intact" "$work/claude-$1.out" ||
	    fail 'the turn ended before the crash'
	wait "${pids[@]}" || true
	delay=$(($(now_ms) - since))
	show_agent "claude-$1"
	echo "== $1: the clients ended $delay ms after the crash; the chat got"
	tail -n 1 "$work/chat-$1.out" | cut -c -300 || true
	expect "a later chat completes ($1)" chat "$2" "later-$1" Hello
}

# no_worse CLIENT PATTERN
no_worse() {
	no_match -q "$2" "$work/$1-direct.out" ||
	    grep -q "$2" "$work/$1-drover.out"
}

server_not_down() {
	local faults
	faults=$(droverctl -j faults --closed) &&
	    ! finds -E '"backend\.(down|stuck|badoutput|empty)"' <<<"$faults"
}

# A long prompt makes the second turn slow enough to be interrupted.
rules=$(seq -s ' ' -f 'Rule %g applies to every file in the project.' 400)
agent_server ollama
crash direct "$ollama"
direct=$delay
agent_reset
agent_server ollama
# shellcheck disable=SC2119
agent_node
crash drover "$router"
show_requests
id=$(last_id '.path == "/v1/messages" and
    (.status >= 500 or .outcome or .attempts > 1)')
show trace "$id"
show_trace chat-drover
expect 'Claude Code is no worse off' no_worse claude "$intact"
expect 'the chat is no worse off' no_worse chat '"done": *true'
expect 'the clients are not delayed' \
    test "$delay" -le $((direct * 5 / 4 + 5000))
expect 'the access log shows the attempt' test "$id" != null
expect "the trace names the runner's failure" \
    output_has 'runner\|engine\|crash\|running the model' droverctl trace "$id"
expect 'the server is not called down' server_not_down
conclude
