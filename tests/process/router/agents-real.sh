#!/bin/bash
# Each coding agent, configured from its recipe in drover-clients(7), runs a
# tool call and sends the result through drover to both kinds of real server.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"

declare -A paths=([claude]=/v1/messages [codex]=/v1/responses
    [opencode]=/v1/chat/completions [qwen]=/v1/chat/completions
    [aider]=/api/chat)

accepts_key() {
	curl -fs -H "Authorization: Bearer $agent_key" \
	    http://127.0.0.1:11435/v1/models
}

# both_turns_logged KEY PATH BACKEND
both_turns_logged() {
	agent_requests | jq -se --arg key "$1" --arg path "$2" --arg to "$3" '
	    map(select(.key == $key and .path == $path and .status == 200 and
	    .backend == $to)) | length >= 2'
}

# check_agent AGENT BACKEND
check_agent() {
	local agent_user=$1-$2 agent_key failed
	agent_key=$(droverctl key put "$agent_user" 2>"$work/key.log")
	await "the key of $1 to be accepted" accepts_key
	agent "$1" 'What do the notes say?' >"$work/$agent_user.log" 2>&1 ||
	    fail "$1 failed on $2"
	# The model says this only if its prompt contains the file's text.
	grep -q 'The notes have arrived intact' "$work/$agent_user.log" ||
	    fail "the result of $1 did not reach $2"
	await "both turns of $1 in the access log" \
	    both_turns_logged "$agent_user" "${paths[$1]}" "$2"
	failed=$(agent_requests | jq -c 'select(.method == "POST" and
	    .status >= 400 and .status != 499)')
	[ -z "$failed" ] || fail "requests of $1 failed on $2: $failed"
}

for backend in ollama-11434 llama-server-8080; do
	agent_server "${backend%-*}"
	agent_node 'router: {keys: always}'
	for name in "${!paths[@]}"; do
		check_agent "$name" "$backend"
	done
	agent_reset
done
