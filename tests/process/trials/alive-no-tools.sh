#!/bin/bash
# An agent repeatedly sends tools to a model that does not support them.
# Another client uses the same model successfully.
# Source: https://github.com/ollama/ollama/issues/5793
#
# Right outcome: a minor fault names the agent and the missing tool support.
# There is no alert and no plan.

# shellcheck disable=SC1091,SC2154
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

# With direct clients, the server's log has neither the error's text nor the
# client's program.
direct_limits 'the cause' 'the client'

serve ollama
run_drover
chat='"model": "tiny", "max_tokens": 8,
    "messages": [{"role": "user", "content": "What time is it?"}]'
repeat chat 5 post chat/1.0 /v1/chat/completions "{$chat}"
repeat planner 4 post planner/1.0 /v1/chat/completions "{$chat,"'
    "tools": [{"type": "function", "function": {"name": "clock"}}]}'
observe 90 notified .
expect 'the cause' fault_says 'tools'
expect 'the client' fault_says 'planner'
reject 'an alert' notified .
reject 'a plan' proposed .
