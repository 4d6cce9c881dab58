#!/bin/bash
# One llama-server has a chat model, and another an embedding model.  Both
# ignore the model name, so Claude Code and the scripts still use the names of
# hosted models.  Users report that such clients break once a router is added.
# Source: github.com/ggml-org/llama.cpp, issue 17968 and pull request 17668;
# github.com/LlamaEdge/LlamaEdge, issue 209; github.com/ggml-org/Llama-macOS,
# issue 46; github.com/continuedev/continue, issue 11244.
# Right outcome: as with a direct connection, Claude Code runs its tool call,
# and the scripts get a response and an embedding, at most 25% plus 5 s later.
# The access log names the right server for each.  No server is blamed.
# Known limit: the router never guesses between models, so these names need
# aliases.  The script then sets them, and repeats the checks.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

# post_json URL ID BODY
post_json() {
	curl -sS --max-time 20 -A script/1 -H "X-Request-Id: $2" \
	    -H 'Content-Type: application/json' "$1" -d "$3" \
	    >"$work/$2.out" 2>&1 || true
	echo "== $2: $(head -c 300 "$work/$2.out")"
}

# run_clients NAME CHAT-URL EMBEDDING-URL: Set $elapsed.
run_clients() {
	local since
	since=$(now_ms)
	agent_model=claude-sonnet-4-5 agent_seconds=30 run_agent "claude-$1" \
	    claude "$2" 'What do the notes say?' "${brief[@]}"
	show_agent "claude-$1"
	post_json "$2/v1/chat/completions" "chat-$1" '{"model": "gpt-3.5-turbo",
	    "max_tokens": 8, "messages": [{"role": "user", "content": "Hi"}]}'
	post_json "$3/v1/embeddings" "embedding-$1" \
	    '{"model": "text-embedding-3-small", "input": "A short note"}'
	elapsed=$(($(now_ms) - since))
	echo "== $1: the clients took $elapsed ms"
}

has_succeeded() {
	grep -q "$intact"'\|"finish_reason"\|"embedding": *\[' "$work/$1.out"
}

# served_by ID BACKEND
served_by() {
	[ "$(last_id ".id == \"$1\" and (.backend // \"\" | test(\"$2\"))")" \
	    != null ]
}

# check_clients NAME CHECK: CHECK is expect or known_limit.
check_clients() {
	local client
	run_clients "$1" "$router" "$router"
	show_requests
	show trace "chat-$1"
	for client in claude chat embedding; do
		"$2" "$client succeeds ($1)" has_succeeded "$client-$1"
	done
	"$2" "the log names the chat's server ($1)" served_by "chat-$1" 8080
	"$2" "the log names the embedding's server ($1)" \
	    served_by "embedding-$1" 8081
	expect "the clients are not delayed ($1)" \
	    test "$elapsed" -le $((direct * 5 / 4 + 5000))
}

has_settled() {
	[ $((SECONDS - node_since)) -ge 17 ]
}

agent_server llama-server
real_start llama-server 8081 -m "$work/model/agent.gguf" --alias vectors \
    -c 2048 -np 1 -fa off --embeddings --pooling mean
agent_backends+=("  - {name: llama-server-8081, url: '$real_url'}")
# shellcheck disable=SC2119
agent_node
node_since=$SECONDS
await 'both servers' output_has vectors droverctl models
run_clients direct http://127.0.0.1:8080 http://127.0.0.1:8081
direct=$elapsed
for client in claude chat embedding; do
	has_succeeded "$client-direct" || fail "$client failed directly"
done
# A router that has just started treats unknown models differently.
await 'the router to settle' has_settled
check_clients unchanged known_limit
post_json "$router/v1/embeddings" refused '{"model": "any", "input": "a"}'
expect 'the 404 suggests an alias' grep -q alias "$work/refused.out"
droverctl alias set claude-sonnet-4-5 qwen3-coder
droverctl alias set gpt-3.5-turbo qwen3-coder
droverctl alias set text-embedding-3-small vectors
await 'the aliases' output_has embedding-3 curl -s "$router/v1/models"
check_clients aliased expect
expect 'no server is blamed' server_not_blamed
conclude
