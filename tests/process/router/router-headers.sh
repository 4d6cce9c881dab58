#!/bin/bash
# Responses that the router generates have the same content type as those of a
# real Ollama and llama-server, and carry the request id headers that SDKs
# display.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

real_install
real_start llama-server 0 --alias llama
llama=$real_url
real_start ollama 0
router_run 'backends:' '  - name: llama' "    url: $llama" \
    '  - name: ollama' "    url: $real_url"
await 'the first model' \
    output_has '"llama:latest"' curl -sS "$router/api/tags"
await 'the second model' \
    output_has '"tiny:latest"' curl -sS "$router/api/tags"

# type_of URL METHOD PATH [BODY]: print the content type, and save the header in
# $work/head.
type_of() {
	curl -sS --max-time 30 -o "$work/answer" -D "$work/head" \
	    -w '%{content_type}' -X "$2" "$1$3" ${4:+-d "$4"}
}
same_type() {
	local url=$1 wanted
	shift
	wanted=$(type_of "$url" "$@")
	[ -n "$wanted" ] || fail "$*: the server sent no content type"
	[ "$(type_of "$router" "$@")" = "$wanted" ] ||
	    fail "$*: not $wanted: $(cat "$work/head")"
}
talk='"messages": [{"role": "user", "content": "a"}]'
same_type "$real_url" GET /api/tags
same_type "$real_url" GET /api/ps
same_type "$real_url" GET /api/version
same_type "$real_url" GET /
same_type "$real_url" POST /api/chat "{\"model\": \"nobody\", $talk}"
same_type "$real_url" POST /api/show '{"model": "nobody"}'
same_type "$real_url" DELETE /api/delete '{"model": "nobody"}'
same_type "$real_url" POST /v1/chat/completions 'no JSON'
same_type "$llama" GET /v1/models
same_type "$llama" POST /v1/chat/completions 'no JSON'

# has HEADER: require the header in the last response.
has() {
	grep -qi "^$1" "$work/head" || fail "no $1: $(cat "$work/head")"
}
for path in /v1/chat/completions /v1/messages; do
	for model in tiny llama nobody; do
		type_of "$router" POST "$path" \
		    "{\"model\": \"$model\", \"max_tokens\": 2, $talk}" \
		    >"$work/type"
		has 'X-Request-Id: [!-~]'
		[ "$path" != /v1/messages ] || has 'Request-Id: [!-~]'
	done
done
# Without X-Should-Retry, an SDK would retry this error in vain.
code=$(type_of "$router" POST /infill '{"model": "tiny", "input_prefix": "a"}')
has 'HTTP/1.1 501'
has 'X-Should-Retry: false'
echo "$code"
