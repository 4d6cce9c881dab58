#!/bin/bash
# The slots of two real llama-servers share a context that holds one of the test
# requests, but not two.  All parallel requests succeed, whether drover can read
# the server's options or has to learn from an exhaustion.  A mock then fails
# the requests of one client, and another is served nonetheless.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/mock-library.sh"
. "$tests/lib/router-library.sh"

command -v jq >/dev/null || skip "jq is not installed"
real_install
real_start llama-server 0 --alias known -c 768 -np 4 -kvu
known=$real_url
real_start llama-server 0 --alias hidden -c 768 -np 4 -kvu
hidden=$(free_port)
start forwarder python3 "$tests/helpers/port-forwarder.py" \
    -host-port "$hidden" -container-ip 127.0.0.1 -container-port "$real_port"
mock_server mock llama-server 0 flaky
router_run 'backends:' '  - name: known' "    url: $known" \
    '  - name: hidden' "    url: http://127.0.0.1:$hidden" \
    '  - name: mock' "    url: $mock_url"

# shown TABLE FILTER: succeed if a row of the table matches.
shown() {
	"$bin/droverstat" -d "$work/run" -j -t "$1" |
	    jq -e "[.tables.$1[] | select($2)] | length > 0" >/dev/null
}
post() {
	curl -sS --max-time 120 "$router$1" -d "$2"
}
# burst MODEL PATH END: send four streaming requests at once, each with 300
# tokens of prompt.  Every response must match END.
burst() {
	local i text pids=
	for i in 1 2 3 4; do
		text=$(printf "$i%.0s" {1..300})
		post "$2" "{\"model\": \"$1\", \"stream\": true,
		    \"max_tokens\": 150, \"options\": {\"num_predict\": 150},
		    \"ignore_eos\": true, \"$4\": ${5//TEXT/$text}}" \
		    >"$work/response-$i" &
		pids="$pids $!"
	done
	for i in $pids; do
		wait "$i"
	done
	for i in 1 2 3 4; do
		grep -q "$3" "$work/response-$i" ||
		    fail "$1 failed on $2: $(tail -n 3 "$work/response-$i")"
	done
}
logged() {
	jq -se "any($1)" "$work/state/access.log" >/dev/null
}

await 'the shared context to be published' shown backend \
    '.name == "known" and .context_shared == "yes"'
barrier
for model in known hidden flaky; do
	await "$model to be listed" output_has "\"$model" \
	    curl -sS "$router/v1/models"
done

chat='[{"role": "user", "content": "TEXT"}]'
burst known /v1/messages message_stop messages "$chat"
burst known /v1/responses response.completed input '"TEXT"'
burst known /api/chat '"done":true' messages "$chat"
await 'the wait to be named' logged '.why // "" | test("shared context")'
! logged '.model == "known" and .attempts > 1' || fail 'a request was retried'

shown backend '.name == "hidden" and .context_shared != "yes"' ||
    fail 'the options of the hidden server are known'
burst hidden /v1/completions '"finish_reason":"length"' prompt '"TEXT"'
await 'a retry' logged '.model == "hidden" and .attempts > 1'
burst hidden /v1/messages message_stop messages "$chat"
! shown route '.failures > 0' || fail 'a backend is blamed'

# flaky TEXT TOKENS
flaky() {
	post /v1/chat/completions "{\"model\": \"flaky\", \"stream\": true,
	    \"max_tokens\": $2, \"messages\": ${chat//TEXT/$1}}"
}
for fault in late half cut drop; do
	for _ in {1..12}; do
		flaky "$fault:flaky" 3 >/dev/null 2>&1 || true
	done
	output_has '"finish_reason":"' flaky hello 2 ||
	    fail "a valid request fails after the fault $fault"
	await_within 30 'a closed breaker' shown route \
	    '.model == "flaky" and .breaker == "closed"'
done
