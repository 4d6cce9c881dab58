#!/bin/bash
# Clients use a real Ollama directly.  drover's totals for 500 mixed requests to
# two models are within 1% of the clients' own.  Three failures then open a
# fault, whose repair awaits approval even under an automatic policy.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/intercept-library.sh"

server=10.77.0.1:11434

# send PATH BODY: print the response, and then its status as JSON.
send() {
	curl -sS -m 120 -w '\n{"status": %{http_code}}' "$server$1" -d "$2"
}

# run_client FIRST LAST: send the requests with these numbers.
run_client() {
	local models=(tiny second) i model limit
	local chat='"messages": [{"role": "user", "content": "Hi"}]'

	for ((i = $1; i <= $2; i++)); do
		model="\"model\": \"${models[i / 3 % 2]}\""
		limit="\"options\": {\"num_predict\": $((4 + i % 13))}"
		case $((i % 10)) in
		0)	send /api/chat "{\"model\": \"absent\", $chat}" ;;
		1|2|3)	send /api/chat "{$model, $chat, $limit}" ;;
		4|5|6)	send /v1/chat/completions \
			    "{$model, $chat, \"max_tokens\": 9}" ;;
		*)	send /api/generate "{$model, \"prompt\": \"Hi\",
			    \"stream\": false, $limit}" ;;
		esac
	done >"$work/ledger.$1"
}

# agrees FILTER EXPECTED: a figure of the JSON input is within 1%.
agrees() {
	tee "$work/figures.log" | jq -e "($1) - $2 | fabs <= $2 / 100"
}

usage_agrees() {
	on n1 droverctl -j usage --since 1d | agrees ".total.$1" "$2"
}

traffic_agrees() {
	on n1 droverstat -j -t traffic |
	    agrees "[.tables.traffic[].$1] | add" "$2"
}

is_failing() {
	has n1 faults "any(.faults[]; .class == \"requests.failing\" and
	    (.end_ms // 0) == 0) == $1"
}

add_machine n1
install_ollama n1
# Such a burst can exceed the rate at which journald accepts lines.
settings=(Environment=OLLAMA_HOST=0.0.0.0 LogRateLimitBurst=1000000)
set_ollama "${settings[@]}"
# Models with the same weights would share a runner.
on n1 sh -ec 'head -c -4 /srv/real/tiny.gguf >/srv/second.gguf
    truncate -s +4 /srv/second.gguf'
put n1 /srv/Modelfile 'FROM /srv/second.gguf' 'PARAMETER num_thread 1'
on n1 ollama create second -f /srv/Modelfile >"$work/create.log" 2>&1
put n1 /etc/drover/drover.conf policies: '  - name: all' '    stage: auto'
install_drover n1
await 'the backend' backend_is n1 ollama '.repair == "unit"'

run_client 1 200
clients=()
for first in 201 301 401; do
	run_client $first $((first + 99)) &
	clients+=($!)
done
for client in "${clients[@]}"; do
	wait "$client"
done
errors=$(jq -s 'map(select(.status >= 400)) | length' "$work"/ledger.*)
tokens=$(jq -s 'map(.eval_count // .usage.completion_tokens // 0) | add' \
    "$work"/ledger.*)
await 'the requests in the usage' usage_agrees requests 500
await 'the errors in the usage' usage_agrees errors "$errors"
await 'the requests in the counters' traffic_agrees requests 500
if on n1 journalctl -u ollama | finds ' eval time = '; then
	await 'the tokens in the usage' usage_agrees output_tokens "$tokens"
	await 'the tokens in the counters' traffic_agrees tokens "$tokens"
else
	await 'unknown tokens' usage_agrees unmetered $((500 - errors))
fi
echo "the clients had $errors errors and $tokens tokens"
on n1 droverctl usage --since 1d --by model
is_failing false || fail "the clients' mistakes have raised a major fault"

set_ollama "${settings[@]}" Environment=OLLAMA_NUM_PARALLEL=300
for _ in 1 2 3; do
	expect 500 remote 11434/api/generate -d "$short"
done
await 'the fault' is_failing true
await 'a restore that needs approval' has n1 plans 'any(.plans[];
    .state == "proposed" and .strategy == "settings.restore" and
    .mode == "manual")'
# shellcheck disable=SC2034 # approve reads it.
plan=$(on n1 droverctl -j plans | jq '[.plans[].id] | max')
approve n1
expect 200 remote 11434/api/generate -d "$short"
await 'the end of the fault' is_failing false
