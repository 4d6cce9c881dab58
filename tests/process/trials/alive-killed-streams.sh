#!/bin/bash
# Ollama's runner is killed during three streams, none of which is resumed.
#
# Right outcome: one alert gives the signal, and no restart is proposed.

# shellcheck disable=SC2119
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

# generate TOKENS
generate() {
	post chat/1.0 /api/generate '{"model": "large", "prompt": "a",
	    "options": {"num_predict": '"$1"', "frequency_penalty": 1}}' \
	    --dump-header "$work/header"
}

is_served() {
	generate 4
	within 5 output_has 'large.*done\|done.*large' droverctl requests
}

serve ollama
run_drover 'router: {outage_time: 0s}'
real_models large
await 'a served request' is_served
for _ in 1 2 3; do
	rm "$work/header"
	generate 3000 &
	client=$!
	await 'the stream' test -s "$work/header"
	# The failures of an outage must span 20 s.
	sleep 10
	kill -KILL "$(pgrep -f -- "--model $work/ollama-models")"
	wait $client
done
# Ollama logs a death at the model's next request, which must not succeed here.
curl -sSf -o /dev/null http://127.0.0.1:11434/api/generate \
    -d '{"model": "large"}'
await 'the alert' notified 'backend.unstable.*signal 9'
reject 'a second fault' within 30 fault_says 'requests\.(failing|rejected)'
expect 'one alert' test "$(grep -c '"major: ' "$work/notified")" = 1
reject 'a plan' proposed .
# The log of Ollama 0.24 shows these streams as served.
has_direct_clients || expect 'three failures' \
    test "$(droverctl requests | grep -c ' failed ')" = 3
