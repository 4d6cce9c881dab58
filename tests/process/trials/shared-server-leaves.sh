#!/bin/bash
# An Ollama and a llama-server have the same model.  The one that serves Codex
# CLI is switched off while Codex runs a tool.  A direct connection has no other
# server to use.
# Source: github.com/open-webui/open-webui, issues 278 and 788;
# github.com/can1357/oh-my-pi, issue 3812.
# Right outcome: the other server accepts the conversation with the tool's
# result, and Codex finishes without a failed request.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

turn='.path == "/v1/responses"'

has_turn() {
	agent_requests | jq -se "any($turn)"
}

agent_server ollama
declare -A servers=([ollama-11434]=$real_pid)
agent_server llama-server
servers[llama-server-8080]=$real_pid
agent_node
await 'both servers' output_has llama-server-8080 droverctl models
await 'both servers' output_has ollama-11434 droverctl models

# The tool blocks on a FIFO until the server has exited.
agent_shell codex 'rm notes.txt && mkfifo notes.txt'
agent_seconds=200 run_agent codex codex "$router" 'What do the notes say?' &
pid=$!
await_within 120 'the first turn' has_turn
first=$(agent_requests | jq -sr "map(select($turn))[0].backend")
echo "== stopping $first"
kill -KILL "${servers[$first]}"
echo 'The word is marzipan.' |
    timeout 20 tee "$work/codex/project/notes.txt" >/dev/null
wait "$pid"
show_agent codex
show_requests
show_trace "$(last_id "$turn")"
expect 'Codex completes' grep -q "$intact" "$work/codex.out"
expect 'no request fails' \
    test "$(last_id "$turn and .status >= 400 and .status != 499")" = null
conclude
