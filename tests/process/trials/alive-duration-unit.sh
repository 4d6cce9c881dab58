#!/bin/bash
# A client sends keep_alive as the string "-1", which Ollama rejects because it
# has no unit. Another client is unaffected.
# Source: https://github.com/open-webui/open-webui/issues/753
#
# Right outcome: a minor fault names the client and the invalid duration. There
# is no alert and no plan.

# shellcheck disable=SC1091,SC2154
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

# With direct clients, the server's log has neither the error's text nor the
# client's program.
direct_limits 'the cause' 'the client'

body='"model": "tiny", "prompt": "Hello", "options": {"num_predict": 8}'
serve ollama
run_drover
repeat chat 15 post chat/1.0 /api/generate "{$body}"
repeat tagger 6 post tagger/1.0 /api/generate "{$body, \"keep_alive\": \"-1\"}"
observe 90 fault_says 'missing unit|keep_alive'
expect 'the cause' fault_says 'missing unit|keep_alive'
expect 'the client' fault_says tagger
observe 30 notified .
reject 'an alert' notified .
reject 'a plan' proposed .
