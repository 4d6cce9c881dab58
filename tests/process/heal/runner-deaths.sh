#!/bin/bash
# A real Ollama's runner is killed three times, and each direct request is
# served all the same.  An alert must give the signal.  An unload does not
# count.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

generate() {
	curl -sSf -o /dev/null http://127.0.0.1:11434/api/generate \
	    -d '{"model": "tiny", '"$1"'}'
}

has_four_new_samples() {
	droverstat -1 -j -t node | jq -e '.tables.node[0].sampled' \
	    >>"$work/samples" && [ "$(uniq "$work/samples" | wc -l)" -gt 4 ]
}

# The core must see each runner, and the exits over two seconds apart.  Count
# its samples, because wall-clock time also passes while it is stalled.
chat() {
	generate '"prompt": "a", "options": {"num_predict": 4}'
	: >"$work/samples"
	await 'four samples' has_four_new_samples
}

is_gone() {
	[ ! -e "/proc/$1" ]
}

serve ollama
run_drover
chat
generate '"keep_alive": 0'
for _ in 1 2 3; do
	chat
	runner=$(pgrep -f -- "--model $work/ollama-models")
	kill -KILL "$runner"
	await 'the exit' is_gone "$runner"
done
chat
await 'the alert' notified 'backend.unstable.*signal 9'
expect 'the count' fault_says '3 of its processes have died.*runner of tiny'
