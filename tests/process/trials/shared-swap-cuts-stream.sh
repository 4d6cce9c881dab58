#!/bin/bash
# A llama-server has two models and "--models-max 1".  A request for the second
# model stops the first in the middle of another client's response.
# Source: github.com/ggml-org/llama.cpp, issue 21678;
# github.com/mostlygeek/llama-swap, issues 19 and 588.
# Right outcome: the second request waits, and both responses are complete.
. "$(dirname "$0")/../lib/library.sh"
without_agents=yes . "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

body() {
	printf '{"model": "%s", "stream": true, "max_tokens": %d, ' "$1" "$2"
	printf '"messages": [{"role": "user", "content": "RAMBLE!!"}]}'
}

complete_stream() {
	grep -q '"finish_reason": *"length"' "$work/$1.out"
}

# collide NAME URL
collide() {
	occupy "first-$1" "$2/v1/chat/completions" "$(body qwen3-coder 12000)"
	curl -sSN --max-time 400 -H "X-Request-Id: second-$1" \
	    "$2/v1/chat/completions" -d "$(body other 8)" \
	    -o "$work/second-$1.out" || true
	wait "$last" || true
	echo "== $1: $(grep -c ^data "$work/first-$1.out") of 12000 tokens"
	tail -n 3 "$work/first-$1.out" | cut -c -300
}

mkdir "$work/models"
cp "$work/model/agent.gguf" "$work/models/qwen3-coder.gguf"
cp "$work/model/agent.gguf" "$work/models/other.gguf"
real_several "$work/models" --models-max 1 -c 16384 -np 1 -fa off
collide direct "$real_url"
! complete_stream first-direct || fail 'the server did not cut the response'
# shellcheck disable=SC2034
agent_backends=("  - {name: llama, url: '$real_url'}")
agent_node
collide drover "$router"
show_trace first-drover
show_trace second-drover
expect 'the first response is complete' complete_stream first-drover
expect 'the second response is complete' complete_stream second-drover
conclude
