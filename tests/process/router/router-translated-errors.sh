#!/bin/bash
# An Ollama client gets a llama-server's error in Ollama's format: as the HTTP
# status before any output, and otherwise as a final line.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"

mock_server server llama-server 0 small tokens=1 text=a
router_run '  resume: false' 'backends:' '  - name: small' \
    "    url: $mock_url" '    kind: llama-server'

# ask FAULT STREAM: print the status, the content type and the body.
ask() {
	curl -sS --noproxy '*' --max-time 20 -o "$work/answer" \
	    -w '%{http_code} %{content_type}\n' "$router/api/generate" \
	    -d "{\"model\": \"small\", \"prompt\": \"$1:small\",
	    \"stream\": $2}"
	cat "$work/answer"
}
# must_say FAULT STREAM TEXT: require exactly TEXT, ignoring the model name and
# timestamps.
must_say() {
	local got
	got=$(ask "$1" "$2" | sed 's/"model":"small","created_at":"[^"]*",//')
	[ "$got" = "$3" ] || fail "$1, stream $2: $got"
}
await "a response" output_has '"done":true' ask good true

error='{"error":"out of memory"}'
word='{"response":"a","done":false}'
half='{"error":"the server sent an incomplete response"}'
must_say first true "500 application/json
$error"
must_say first false "500 application/json
$error"
must_say late true "200 application/x-ndjson
$word
$error"
must_say late false "500 application/json
$error"
# Send a successful request, because consecutive failures would open the
# breaker.
ask good true >/dev/null
must_say half true "200 application/x-ndjson
$word
$half"
must_say cut true "200 application/x-ndjson
$word
$half"
must_say half false "502 application/json
$half"
