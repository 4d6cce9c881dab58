#!/bin/bash
# A llama-server with one model accepts any model name, or none.  So does the
# router if that is its only backend.  With a second backend, the name is
# required.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

# status PATH BODY
status() {
	curl -sS --max-time 60 -o "$work/answer.json" -w '%{http_code}' \
	    "$1" -d "$2"
}
gives() {
	[ "$(status "$router$2" "$3")" = "$1" ]
}
must_give() {
	gives "$@" || fail "not $*: $(cat "$work/answer.json")"
}
listens() {
	true <"/dev/tcp/127.0.0.1/$router_port"
}
talk='"max_tokens": 2, "messages": [{"role": "user", "content": "a"}]'

real_install
real_start llama-server 0
first=$real_url
router_run 'backends:' '  - name: tiny' "    url: $first"
await "droverd to listen" listens
# This includes the first request, which arrives before the router knows any
# model.
for body in "{$talk}" "{\"model\": \"\", $talk}" \
    "{\"model\": \"gpt-4o\", $talk}" "{\"model\": null, $talk}"; do
	[ "$(status "$first/v1/chat/completions" "$body")" = 200 ] ||
	    fail "a direct request failed: $(cat "$work/answer.json")"
	must_give 200 /v1/chat/completions "$body"
done
must_give 200 /api/chat "{\"model\": \"llama3\", $talk, \"stream\": false,
    \"options\": {\"num_predict\": 2}}"
must_give 200 /api/show '{"model": "llama3"}'
must_give 400 /v1/chat/completions 'no JSON'
# A key that is limited to the model can use any name too.
await "the shared state" "$bin/droverctl" -d "$work/run" keys
key=$("$bin/droverctl" -d "$work/run" key put ann --models 'tiny*' 2>/dev/null)
for path in /api/show /tokenize; do
	await "$path to accept the key" curl -sSf -H "X-Api-Key: $key" \
	    "$router$path" -d '{"model": "gpt-4o", "content": "a"}'
done

real_start llama-server 0 --alias other
kill "$droverd"
wait "$droverd" || true
router_run 'backends:' '  - name: tiny' "    url: $first" \
    '  - name: other' "    url: $real_url"
# Wait for the new model first.  The other may be known from the previous core.
for model in other tiny; do
	await "the model $model" gives 200 /v1/chat/completions \
	    "{\"model\": \"$model\", $talk}"
done
must_give 404 /v1/chat/completions "{\"model\": \"gpt-4o\", $talk}"
must_give 400 /v1/chat/completions "{\"model\": \"\", $talk}"
must_give 400 /v1/chat/completions "{$talk}"
