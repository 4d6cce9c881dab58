#!/bin/bash
# To get another context size, a user derives a model with "ollama create" on
# the server, and uses it at once in a chat, Claude Code or aider.  Users report
# that programs with a cached list of models do not find a new one.
# Source: github.com/anomalyco/opencode, issue 1034; github.com/ollama/ollama,
# issue 7668; github.com/open-webui/open-webui, issue 15336;
# github.com/can1357/oh-my-pi, issue 12350; github.com/Nutlope/aicommits, issue
# 331.
# Right outcome: as with a direct connection, each client succeeds without a
# failed request, and Claude Code runs its tool call.  Together they take at
# most 8 s longer.  The list of models includes each model that has been used.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

is_listed() {
	curl -fsS "$1/api/tags" | finds -F "\"$2:latest\""
}

# use_models NAME URL: Create a model for each client, and use it.  Set $elapsed
# to the time that the clients took.
use_models() {
	local agent_model client number=0 since
	elapsed=0
	for client in chat claude aider; do
		number=$((number + 1))
		agent_model=coder-$1-$number-32k
		HOME=$work OLLAMA_HOST=$ollama "$real/bin/ollama" create \
		    "$agent_model" -f "$work/derived" \
		    >"$work/create.log" 2>&1 || fail 'cannot create the model'
		since=$(now_ms)
		case $client in
		chat)	chat "$2" "chat-$1" Hello || true ;;
		claude)	run_agent "claude-$1" claude "$2" \
			    'What do the notes say?' "${brief[@]}" ;;
		aider)	run_agent "aider-$1" aider "$2" \
			    'What do the notes say?' ;;
		esac
		elapsed=$((elapsed + $(now_ms) - since))
		show_agent "$client-$1"
		expect "$agent_model is listed" is_listed "$2" "$agent_model"
	done
	echo "== $1: the clients took $elapsed ms"
}

has_succeeded() {
	grep -q "$intact\|\"done\": *true" "$work/$1.out"
}

has_settled() {
	[ $((SECONDS - node_since)) -ge 20 ]
}

# shellcheck disable=SC2034 # for agent-library.sh
agent_seconds=45
printf '%s\n' 'FROM qwen3-coder' 'PARAMETER num_ctx 32768' >"$work/derived"
agent_server ollama
# shellcheck disable=SC2119
agent_node
node_since=$SECONDS
use_models direct "$ollama"
direct=$elapsed
for client in chat claude aider; do
	has_succeeded "$client-direct" || fail "$client failed directly"
done
# A router that has just started treats unknown models differently.
await 'the router to settle' has_settled
use_models drover "$router"
show_requests
show trace chat-drover
for client in chat claude aider; do
	expect "$client succeeds" has_succeeded "$client-drover"
done
expect 'no request fails' test "$(last_id '.method == "POST" and
    .status >= 400 and .status != 499 and (.model // "" | test("32k"))')" = null
expect 'the clients are not delayed' test "$elapsed" -le $((direct + 8000))
expect 'the server is not blamed' server_not_blamed
conclude
