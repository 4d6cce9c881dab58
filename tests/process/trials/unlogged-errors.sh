#!/bin/bash
# A direct client of a real Ollama was served, and then fails three times, first
# with an invalid option and then because its model has been removed.  The log
# gives no reason for either.  Each gets one alert.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"
export url=http://127.0.0.1:11434

# chat MODEL TOKENS
chat() {
	post chat/1 /api/chat '{"model": "'"$1"'",
	    "messages": [{"role": "user", "content": "a"}],
	    "options": {"num_predict": '"$2"'}}'
}

# A sooner request would be an SDK's retry.
try_thrice() {
	for _ in 1 2 3; do
		sleep 3
		chat "$@"
	done
}

is_served() {
	chat "$1" 4
	within 5 output_has "$1" droverctl requests
}

serve ollama
run_drover
real_url=$url real_models large
await 'a request in the log' is_served tiny
try_thrice tiny '"many"'
await 'an alert' notified 'status 500.*logs no reason'
expect 'no counted error' output_has '^0$' \
    jq .total.errors <(droverctl -j usage --since 1d)

# The log of Ollama 0.24 identifies a model only while no other is loaded.
curl -sSf -o /dev/null $url/api/generate -d '{"model": "tiny", "keep_alive": 0}'
await 'a request for the other model' is_served large
# "ollama rm" sends these requests.
curl -sSf -o /dev/null $url/api/generate \
    -d '{"model": "large", "keep_alive": 0}'
curl -sSf -X DELETE $url/api/delete -d '{"model": "large"}'
try_thrice large 4
await 'an alert' notified 'large.*last used, has been removed'
expect 'two alerts' test "$(grep -c '"major: ' "$work/notified")" = 2
reject 'a plan' proposed .
