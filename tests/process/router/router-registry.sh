#!/bin/bash
# A real Ollama pulls from and pushes to a mock registry.  Its progress and
# errors pass through the router unchanged.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

command -v jq >/dev/null || skip "jq is not installed"
command -v python3 >/dev/null || skip "python3 is not installed"
real_install
real_start ollama 0
start registry python3 "$mock_program" registry "$work/registry-port" \
    "$work/ollama-models"
await "the registry" test -f "$work/registry-port"
registry=127.0.0.1:$(cat "$work/registry-port")
real_start ollama 0 "OLLAMA_MODELS=$work/second-models"
router_run 'backends:' '  - name: ollama' "    url: $real_url"
await "the router to serve the backend's model" model_answers
curl -sS -X DELETE "$real_url/api/delete" -d '{"model": "tiny"}'

# ask URL PATH MODEL [MEMBER]: print the status, content type and response,
# without the progress values and repeated lines that vary between runs.
ask() {
	curl -sS --max-time 100 -o "$work/answer" \
	    -w '%{http_code} %{content_type}\n' "$1$2" \
	    -d "{\"model\": \"$registry/library/$3\", \"insecure\": true$4}" |
	    sed 's/; charset=.*//'
	jq -cS 'del(.completed)' "$work/answer" | uniq
}
both() {
	ask "$real_url" "$@" >"$work/direct"
	[ "$1 $2" != '/api/pull tiny' ] || curl -sS -X DELETE \
	    "$real_url/api/delete" -d "{\"model\": \"$registry/library/tiny\"}"
	ask "$router" "$@" >"$work/passed"
	diff "$work/direct" "$work/passed" >"$work/diff" ||
	    fail "$*: $(cut -c 1-300 "$work/diff")"
}
both /api/pull tiny ''
grep -q '"digest".*"total"' "$work/passed" || fail "no progress: $(cat \
    "$work/passed")"
grep -q '"success"' "$work/passed" ||
    fail "the pull failed: $(cat "$work/passed")"
both /api/pull tiny ', "stream": false'
for stream in '' ', "stream": false'; do
	for path in pull push; do
		model=broken
		[ $path = pull ] || model=tiny
		both "/api/$path" "$model" "$stream"
		grep -q 'out of order.*</html>' "$work/passed" ||
		    fail "$path: the error is truncated: $(cat "$work/passed")"
	done
done
