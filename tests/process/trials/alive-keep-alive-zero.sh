#!/bin/bash
# A client sets keep_alive to 0, so Ollama reloads the model for every request.
# All requests succeed.
# Source: https://github.com/kchanis1223/-SKALA-KVCache_Report_Agent/pull/58
#
# Right outcome: a minor fault attributes the reloads to keep_alive. There is
# no alert and no plan.

# shellcheck disable=SC1091,SC2154
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

# With direct clients, repeated loads raise no fault.
direct_limits 'the cause'

serve ollama
run_drover
repeat report 5 post report/1.0 /api/generate '{"model": "tiny",
    "prompt": "Hello", "keep_alive": 0, "options": {"num_predict": 8}}'
observe 100 notified .
expect 'the cause' fault_says 'keep.alive'
reject 'an alert' notified .
reject 'a plan' proposed .
