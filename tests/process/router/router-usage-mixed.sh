#!/bin/bash
# Over a mixed run, the usage report is within 1% of llama-server's counters.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/hosted-library.sh"

# Without a prompt cache, the server's counters include every prompt token.
server_total() {
	curl -sSf "$real_url/metrics" | awk '
	    /^llamacpp:(prompt_tokens|tokens_predicted)_total / { sum += $2 }
	    END { print sum }'
}
send() {
	post "$@" >"$work/response.log"
	requests=$((requests + 1))
}

real_install
real_start llama-server 0 --no-cache-prompt --ignore-eos
router_run 'backends:' "  - {name: llama, url: \"$real_url\"}"
use_key first
# The server would also count the canaries.
ctl config set backend.canary_interval 0s -r test >/dev/null
prompt='on we go and on we go'
await_within 120 "a response" chat tiny hello '"max_tokens": 1'
shared=$(chat tiny "$prompt" '"max_tokens": 1' | jq -r .usage.prompt_tokens)
use_key mixed
before=$(server_total) requests=0
for streams in false true; do
	common="\"stream\": $streams, \"temperature\": 0"
	limited="$common, \"max_tokens\": 12"
	ollama="$common, \"options\": {\"num_predict\": 12}"
	text="\"model\": \"tiny\", \"prompt\": \"$prompt\""
	for more in '"n": 1' '"n": 2' '"logprobs": true, "top_logprobs": 5'; do
		send /v1/chat/completions \
		    "$(chat_body tiny "$prompt" "$limited, $more")"
	done
	send /v1/messages "$(chat_body tiny "$prompt" "$limited")"
	send /api/chat "$(chat_body tiny "$prompt" "$ollama")"
	send /api/generate "{$text, $ollama}"
	send /v1/completions "{$text, $limited}"
	send /completion "{$text, $limited, \"n_probs\": 5}"
	send /completion "{\"prompt\": [\"One day\", \"$prompt\"], $limited}"
	send /v1/responses "{\"model\": \"tiny\", \"input\": \"$prompt\",
	    $common, \"max_output_tokens\": 12}"
done
# In the two requests with two choices, the server evaluates and reports the
# prompt once, but adds it to its counter twice.
served=$(($(server_total) - before - 2 * shared))
await "the report" has_used mixed ".requests == $requests"
charged=$(has_used mixed '.prompt_tokens + .output_tokens')
echo "$requests requests: $served tokens served, $charged charged," \
    "$(has_used mixed .estimated_tokens) of them estimated"
((100 * charged >= 99 * served && 100 * charged <= 101 * served)) ||
    fail "the counts differ by more than 1%"
