#!/bin/bash
# Ollama's model directory is moved while two clients use it. The server stays
# up, but lists no models and rejects every request.
# Source: https://github.com/ollama/ollama/issues/6668
#
# Right outcome: an alert says that the model is missing, and does not describe
# the server as down. No restart is proposed.

# shellcheck disable=SC2119
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

serve ollama
run_drover
for agent in chat notes; do
	repeat $agent 4 post $agent/1.0 /api/generate \
	    '{"model": "tiny", "prompt": "Hi", "options": {"num_predict": 8}}'
	await 'a response' grep -q "^$agent.* 200" "$work/results"
done
mv "$work/ollama-models" "$work/moved-models"
cause='not found|missing|no longer|removed|disappeared|not installed'
observe 120 notified "$cause"
expect 'an alert about the missing model' notified "$cause"
reject 'a report of a dead server' notified 'is down|unreachable|hung'
reject 'a restart' proposed 'restart|recover'
