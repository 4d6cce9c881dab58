#!/bin/bash
# A user stops Claude Code during an endless response, while a chat waits for
# Ollama's only slot.  Users report that the server keeps generating.
# Source: github.com/ollama/ollama, issues 2876 and 11889;
# github.com/open-webui/open-webui, issue 1166; github.com/cline/cline, pull
# request 7484.
# Right outcome: the chat completes at most 3 s later than it does directly, and
# its trace names the wait.  The server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

# interrupt NAME URL: Set $delay to the time from the agent's exit to the end of
# the chat.
interrupt() {
	local agent_pid chat_pid since
	agent_seconds=20 run_agent "agent-$1" claude "$2" 'RAMBLE!!' \
	    "${brief[@]}" --verbose --output-format stream-json \
	    --include-partial-messages &
	agent_pid=$!
	await "the agent's first token" \
	    grep -q content_block_delta "$work/agent-$1.out"
	chat "$2" "chat-$1" 'Good morning' &
	chat_pid=$!
	wait "$agent_pid"
	since=$(now_ms)
	expect "the chat completes ($1)" wait "$chat_pid"
	delay=$(($(now_ms) - since))
	echo "== $1: the chat ended $delay ms after the agent," \
	    "$(tail -n 1 "$work/agent-$1.out" | tail -c 30)"
}

agent_server ollama
interrupt direct "$ollama"
direct=$delay
agent_node
interrupt drover "$router"
show_requests
show_trace chat-drover
show_trace "$(last_id '.path == "/v1/messages"')"
expect 'the slot is released' test "$delay" -le $((direct + 3000))
expect 'the trace names the wait' \
    output_has 'queue\|waiting' droverctl trace chat-drover
expect 'the server is not blamed' server_not_blamed
conclude
