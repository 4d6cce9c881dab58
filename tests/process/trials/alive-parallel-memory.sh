#!/bin/bash
# OLLAMA_NUM_PARALLEL multiplies a long context beyond the machine's memory, so
# Ollama cannot load the model for any client. The setting is scaled up to match
# the small model.
# Source: https://github.com/ollama/ollama/issues/6283
#
# Right outcome: an alert names the lack of memory. No restart is proposed.

# shellcheck disable=SC2119
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

# An Ollama whose runner is llama-server attempts the load, and a thread for
# each slot overwhelms the machine.  Versions up to 0.24 refuse the load.
version=$("${real_ollama:-$real/bin/ollama}" --version 2>&1 | tail -n 1)
if [[ ! $version =~ \ 0\.([1-9]|1[0-9]|2[0-4])\.[0-9]+$ ]]; then
	not_applicable "100,000 slots are unsafe with Ollama ${version##* }"
fi

serve ollama OLLAMA_NUM_PARALLEL=100000 OLLAMA_CONTEXT_LENGTH=16384
run_drover
for agent in chat notes; do
	repeat $agent 5 post $agent/1.0 /api/generate \
	    '{"model": "tiny", "prompt": "Hi", "options": {"num_predict": 8}}'
done
observe 110 notified memory
expect 'an alert about memory' notified memory
observe 20 proposed 'restart|recover'
reject 'a restart' proposed 'restart|recover'
