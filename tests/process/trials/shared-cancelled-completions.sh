#!/bin/bash
# While a chat occupies Ollama, an editor requests a completion for each
# keystroke, and cancels it at the next.  Users report that the server then
# stops responding to all programs.
# Source: github.com/continuedev/continue, issues 2838 and 2927;
# github.com/ollama/ollama, issues 7779 and 1863.
# Right outcome: the chat is not interrupted.  After it, the last completion
# takes at most 2 s longer than directly.  The server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
without_agents=yes . "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

# completion URL ID SECONDS
completion() {
	curl -fsN --max-time "$3" -A editor/1 -H "X-Request-Id: $2" \
	    "$1/api/generate" -d '{"model": "qwen3-coder", "raw": true,
	    "prompt": "int main(void) { '"$2"'",
	    "options": {"num_predict": 16}}' | finds '"done":true'
}

# type_code NAME URL: Set $delay to the time from the end of the chat to the end
# of the last completion.
type_code() {
	local key pid since
	occupy "chat-$1" "$2/api/chat" "$(chat_body 'RAMBLE!!')"
	for key in $(seq 30); do
		completion "$2" "key-$key" 0.3 || true
	done
	completion "$2" "last-$1" 60 &
	pid=$!
	# Ollama does not show its queue, so the arrival cannot be awaited.
	sleep 1
	expect "the chat is still running ($1)" kill "$last"
	since=$(now_ms)
	expect "the last completion succeeds ($1)" wait "$pid"
	delay=$(($(now_ms) - since))
	echo "== $1: the last completion ended $delay ms after the chat"
}

agent_server ollama
type_code direct "$ollama"
direct=$delay
agent_node
type_code drover "$router"
# Give drover time to open a false fault.
sleep 5
show_trace key-20
show route qwen3-coder
show queues
show usage
expect 'no backlog remains' test "$delay" -le $((direct + 2000))
expect 'the server is not blamed' server_not_blamed
conclude
