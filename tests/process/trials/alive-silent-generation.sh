#!/bin/bash
# A script requests a long non-streaming response from Ollama on a CPU. It
# receives nothing for a minute or more, and then the complete response.
# Source: https://github.com/ollama/ollama-js/issues/103
#
# Right outcome: the request succeeds, and there is no fault, alert or plan.

# shellcheck disable=SC2119
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

finished_or_faulty() {
	test -s "$work/results" || fault_says .
}

real_start ollama 11434
real_models large
kill "$real_pid"
wait "$real_pid" || true
serve ollama
run_drover
start script post script/1.0 /api/generate '{"model": "large", "stream": false,
    "prompt": "Write a report.", "options": {"num_predict": 700, "seed": 1,
    "frequency_penalty": 0.5}}' --max-time 400
observe 405 finished_or_faulty
reject 'a fault' fault_says .
expect 'a response' grep ' 200 $' "$work/results"
reject 'an alert' notified .
reject 'a plan' proposed .
