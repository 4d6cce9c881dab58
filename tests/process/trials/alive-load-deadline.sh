#!/bin/bash
# Loading the model takes longer than OLLAMA_LOAD_TIMEOUT, so Ollama abandons
# every load and both clients receive status 500. The setting is scaled down to
# match the small model.
# Source: https://github.com/ollama/ollama/issues/4131
#
# Right outcome: an alert says that the load times out. No restart is proposed,
# because the setting must be changed.

# shellcheck disable=SC1091,SC2154
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

body='{"model": "large", "prompt": "Hi", "options": {"num_predict": 3}}'
cause='LOAD_TIMEOUT|timed out waiting|load[a-z ]* time[sd]? ?out'
serve ollama OLLAMA_LOAD_TIMEOUT=10ms
run_drover
real_models large
await 'the model' output_has large curl -s 127.0.0.1:11435/v1/models
repeat chat 6 post chat/1.0 /api/generate "$body"
repeat notes 9 post notes/1.0 /api/generate "$body"
observe 100 notified "$cause"
expect 'the cause' notified "$cause"
expect 'the setting' notified OLLAMA_LOAD_TIMEOUT
reject 'a restart' within 20 proposed 'restart|recover'
