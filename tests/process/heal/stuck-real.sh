#!/bin/bash
# The only Ollama is stopped, as by a debugger, and drover has no command to
# restart it.  Clients get a prompt error in the format of their API, and the
# fault says what an operator can do.  Once a command is configured, a plan is
# proposed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/healing-library.sh"
real_install
cleanup_test() {
	real_end
}

real_start ollama 0
server=$real_pid
router=$(free_port)
cat >"$work/drover.conf" <<END
node:
  name: n1
router:
  listen: 127.0.0.1:$router
backend:
  discover: false
backends:
  - name: ollama
    url: $real_url
END
launch

# ask PATH JSON: print the status, and save the header and the body in $work.
ask() {
	curl -sS --noproxy '*' -m 60 -D "$work/head" -o "$work/body" \
	    -w '%{http_code}' "http://127.0.0.1:$router$1" -d "$2"
}
generate='{"model":"tiny","prompt":"a","options":{"num_predict":3}}'
chat='{"model":"tiny","max_tokens":3,
    "messages":[{"role":"user","content":"a"}]}'
answers() {
	[ "$(ask /api/generate "$generate")" = 200 ]
}
# refused PATH JSON FILTER: require a 503 with Retry-After, and the reason at
# FILTER in the body.
refused() {
	[ "$(ask "$1" "$2")" = 503 ] || fail "$1: $(cat "$work/head")"
	grep -qi '^Retry-After: [1-9]' "$work/head" ||
	    fail "$1: $(cat "$work/head")"
	jq -e "$3 | startswith(\"no backend that has the model is resp\")" \
	    "$work/body" >/dev/null || fail "$1: $(cat "$work/body")"
}

await "a response" answers
kill -STOP "$server"
refused /api/generate "$generate" .error
refused /v1/chat/completions "$chat" .error.message
# A 404 would make a client pull the model.
refused /api/show '{"model":"tiny"}' .error

await "the fault is escalated" fault backend.stuck '.state == "escalated"'
"$ctl" -j faults | jq -r '.faults[].text' >"$work/text"
grep -q "resume it with kill -CONT $server;" "$work/text" ||
    fail "the fault gives no remedy: $(cat "$work/text")"
grep -q 'a command or a unit for the backend in drover.conf(5)$' \
    "$work/text" ||
    fail "the fault does not name the missing setting: $(cat "$work/text")"

echo "    command: $work/ollama-$real_port" >>"$work/drover.conf"
finish
launch
await "a plan is proposed" plan \
    '.state == "proposed" and .strategy == "backend.restart"' backend.stuck
# A busy machine may cause unrelated faults and plans.
id=$("$ctl" -j plans |
    jq '[.plans[] | select(.class == "backend.stuck")][-1].id')
"$ctl" approve "$id" >/dev/null || fail "cannot approve the plan"
await_within 120 "the backend is repaired" \
    plan '.state == "succeeded"' backend.stuck
answers || fail "no response: $(cat "$work/body")"
finish
check --ended
