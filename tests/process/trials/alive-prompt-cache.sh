#!/bin/bash
# An agent starts its long system prompt with the current time, so llama-server
# processes the whole conversation again at every turn. All requests succeed.
# Source: https://github.com/sterlp/eclipse-peon-ai/issues/60
#
# Right outcome: a minor fault says that the prompt cache is not reused. There
# is no alert and no plan.
#
# Known limit: drover raises no fault for a prompt whose beginning changes.

# shellcheck disable=SC2119
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

send_turn() {
	turns+=', {"role": "user", "content": "Next"}'
	post agent/1.0 /v1/chat/completions '{"model": "tiny", "max_tokens": 2,
	    "messages": [{"role": "system",
	    "content": "'"$(date +%T) $(seq -s ' ' 300)\"}$turns]}"
	turns+=', {"role": "assistant", "content": "Done"}'
}

turns=
serve llama-server -m "$real/large.gguf" -np 1
run_drover
repeat agent 1 send_turn
observe 120 fault_says 'cache|prefix'
known_limit 'a fault names the prompt cache' fault_says 'cache|prefix'
expect 'responses' grep ' 200 ' "$work/results"
reject 'an alert' notified .
reject 'a plan' proposed .
