#!/bin/bash
# Claude Code, OpenCode and scripts name a tag of the model that Ollama does not
# have.  Users report "model not found" although they have pulled the model.
# Source: github.com/ollama/ollama, issue 11401; github.com/FlowiseAI/Flowise,
# issue 2335; github.com/techwithtim/AI-Web-Scraper, issue 6;
# github.com/langchain-ai/langchain, issue 17533;
# github.com/netease-youdao/QAnything, issue 555.
# Right outcome: as with a direct connection, each API responds within 2 s with
# status 404 and an error in its own format that names the model.  The agents
# fail at most 8 s later, and show the name if they do so directly.  The trace
# has the name, the correct name works, and the server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

wrong=qwen3-coder:30b
paths=(/api/chat /v1/chat/completions /v1/messages /v1/responses)

# run_agents NAME URL: Set $elapsed to the time until both agents have exited.
run_agents() {
	# shellcheck disable=SC2034 # for agent-library.sh
	local agent_model=$wrong agent_seconds=30 pid since=$SECONDS
	run_agent "claude-$1" claude "$2" 'What do the notes say?' \
	    "${brief[@]}" &
	pid=$!
	run_agent "opencode-$1" opencode "$2" 'What do the notes say?'
	wait "$pid"
	elapsed=$((SECONDS - since))
	show_agent "claude-$1"
	show_agent "opencode-$1"
}

# query_model URL PATH ID: Print the status, the JSON type of the error, and
# whether the error names the model.
query_model() {
	local fields='"max_tokens": 8,
	    "messages": [{"role": "user", "content": "Hello"}]'
	[ "$2" != /v1/responses ] || fields='"input": "Hello"'
	: >"$work/$3.out"
	curl -sS --max-time 2 -A script/1 -H "X-Request-Id: $3" \
	    -H 'Content-Type: application/json' -o "$work/$3.out" \
	    -w '%{http_code} ' "$1$2" -d "{\"model\": \"$wrong\", $fields}" ||
	    true
	jq -r --arg name "$wrong" \
	    '.error | "\(type) \(tostring | contains($name))"' \
	    "$work/$3.out" 2>&1 || true
}

has_settled() {
	[ $((SECONDS - node_since)) -ge 17 ]
}

agent_server ollama
# shellcheck disable=SC2119
agent_node
node_since=$SECONDS
run_agents direct "$ollama"
direct_elapsed=$elapsed
# A router that has just started treats unknown models differently.
await 'the router to settle' has_settled
run_agents drover "$router"
for path in "${paths[@]}"; do
	id=script${path//\//-}
	direct=$(query_model "$ollama" "$path" direct)
	[[ $direct == 404* ]] || fail "Ollama responded to $path with $direct"
	result=$(query_model "$router" "$path" "$id")
	echo "== $path: $direct directly, and $result through drover:" \
	    "$(head -c 300 "$work/$id.out")"
	expect "$path responds as it does directly" test "$result" = "$direct"
done
expect 'the correct name works' chat "$router" correct Hello
show_requests
show trace script-api-chat
for name in claude opencode; do
	if grep -qF "$wrong" "$work/$name-direct.out"; then
		expect "$name shows the name" \
		    grep -qF "$wrong" "$work/$name-drover.out"
	fi
done
expect 'the agents end in time' test "$elapsed" -le $((direct_elapsed + 8))
expect 'the trace has the name' \
    output_has "$wrong" droverctl trace script-api-chat
expect 'the server is not blamed' server_not_blamed
conclude
