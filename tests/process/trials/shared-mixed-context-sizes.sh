#!/bin/bash
# A chat, Claude Code and aider use one Ollama model in turn, each with another
# context size.  Ollama reloads the model whenever the client changes.
# Source: github.com/ollama/ollama, issues 8903 and 12783;
# github.com/continuedev/continue, issue 4545; github.com/Aider-AI/aider, issue
# 3594.
# Right outcome: all clients succeed, and the model is loaded at most twice: for
# the chat, and for the largest context.  The trace names the reload.
# Known limit: the first reload for the default size is named only as a load.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

count_loads() {
	grep -c 'starting runner.*--model' "$work/server-11434.log" || true
}

# take_turns NAME URL: Set $loads.
take_turns() {
	local before name
	before=$(count_loads)
	expect "chat 1 ($1)" chat "$2" "chat-1-$1" Hello '"num_ctx": 8192'
	run_agent "claude-$1" claude "$2" 'What do the notes say?' "${brief[@]}"
	expect "chat 2 ($1)" chat "$2" "chat-2-$1" Hello '"num_ctx": 8192'
	run_agent "aider-$1" aider "$2" 'What do the notes say?'
	expect "chat 3 ($1)" chat "$2" "chat-3-$1" Hello '"num_ctx": 8192'
	run_agent "again-$1" claude "$2" 'What do the notes say?' "${brief[@]}"
	for name in claude aider again; do
		expect "$name ($1)" grep -q "$intact" "$work/$name-$1.out"
	done
	loads=$(($(count_loads) - before))
	echo "== $1: $loads loads"
}

agent_server ollama
take_turns direct "$ollama"
[ "$loads" -gt 2 ] || fail 'Ollama did not reload the model'
agent_reset
agent_server ollama
agent_node
take_turns drover "$router"
show_requests
id=$(agent_requests | jq -sr 'map(select(.path == "/v1/messages"))[0].id')
show_trace "$id"
show_trace chat-2-drover
expect 'at most two loads' test "$loads" -le 2
expect 'the trace names the load' output_has loading droverctl trace "$id"
known_limit 'the trace names the reload' \
    output_has reloaded droverctl trace "$id"
conclude
