#!/bin/bash
# Ollama can hold one model.  After an ordinary chat, a user asks about some
# documents, so each question is embedded first.  The two models then replace
# each other.  Users report that the model is reloaded for every question.
# Source: github.com/zylon-ai/private-gpt, issue 1803;
# github.com/Mintplex-Labs/anything-llm, issues 1011 and 1717;
# github.com/ollama/ollama, issue 4720.
# Right outcome: every request succeeds, and the questions take at most 25% plus
# 3 s longer than directly, with no more loads.  If the last response waited for
# a load for more than a second, its trace says so.  It blames no other model
# than the embedding model, and the server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
without_agents=yes . "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

count_loads() {
	grep -c 'starting runner.*--model' "$work/server-11434.log" || true
}

# embed URL ID TEXT
embed() {
	curl -sS --max-time 30 -A chat/1 -H "X-Request-Id: $2" "$1/api/embed" \
	    -d "{\"model\": \"vectors\", \"input\": \"$3\"}" |
	    finds '"embeddings": *\[\['
}

# ask_questions NAME URL: Set $elapsed and $loads.
ask_questions() {
	local before number question since
	for number in 1 2 3 4 5; do
		chat "$2" "talk-$1-$number" "Tell me fact $number." ||
		    fail 'an ordinary chat failed'
	done
	before=$(count_loads)
	since=$(now_ms)
	for number in 1 2 3; do
		question="What does clause $number say?"
		expect "question $number is embedded ($1)" \
		    embed "$2" "query-$1-$number" "$question"
		expect "question $number gets a response ($1)" \
		    chat "$2" "chat-$1-$number" "$question"
	done
	elapsed=$(($(now_ms) - since))
	loads=$(($(count_loads) - before))
	echo "== $1: the questions took $elapsed ms and $loads loads"
}

# The explanation of a trace is its first line.
names_load() {
	droverctl trace chat-drover-3 | sed -n 1p | finds -i load
}

blames_no_other_model() {
	local trace
	trace=$(droverctl trace chat-drover-3) || return
	[[ $trace != *'evicted by'* || $trace == *'evicted by vectors'* ]]
}

agent_server ollama 11434 OLLAMA_MAX_LOADED_MODELS=1
real_models vectors
ask_questions direct "$ollama"
direct_elapsed=$elapsed direct_loads=$loads
[ "$missed" -eq 0 ] || fail 'a request failed directly'
[ "$loads" -ge 6 ] || fail 'the models did not replace each other'
# shellcheck disable=SC2119
agent_node
await 'both models' output_has vectors droverctl models
ask_questions drover "$router"
show_requests
show trace query-drover-3
show_trace chat-drover-3
load=$(jq -s '(last.load_duration // 0) / 1e6 | floor' \
    "$work/chat-drover-3.out")
echo "== the last response waited $load ms for its model"
expect 'the questions are not delayed' \
    test "$elapsed" -le $((direct_elapsed * 5 / 4 + 3000))
expect 'there are no more loads' test "$loads" -le "$direct_loads"
if [ "$load" -gt 1000 ]; then
	expect 'the trace names the load' names_load
fi
expect 'the trace blames no other model' blames_no_other_model
expect 'the server is not blamed' server_not_blamed
conclude
