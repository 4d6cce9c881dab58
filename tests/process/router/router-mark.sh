#!/bin/bash
# drover adds the query that marks its requests only if it can use the server's
# log, and only after the server has accepted a query.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"

# start_ollama NAME [SETTING...]: the mock has a model of the same name.
backends=()
start_ollama() {
	mock_server "$1" ollama 0 "$1" loaded=1 tokens=2 log=true "${@:2}"
	backends+=("  - name: $1" "    url: $mock_url"
	    "    log: ${log:-$work/$1.log}")
}
# is_sent_to NAME TARGET: succeed if a routed request is served at that target.
is_sent_to() {
	curl -fsS --max-time 60 "$router/api/generate" \
	    -d "{\"model\": \"$1\", \"prompt\": \"routed\"}" &&
	    mock_control "$1" | jq -e --arg target "$2" \
	    'map(select(.body.prompt == "routed"))[-1].target == $target'
}

start_ollama logged
log=$work/missing start_ollama unlogged
# This imitation finds its handlers by the whole target.
start_ollama exact queries=false
router_run backends: "${backends[@]}"

await 'a marked request' is_sent_to logged '/api/generate?drover'
await 'a request to the imitation' is_sent_to exact /api/generate
mock_control exact | jq -e 'all(.target | contains("?") | not)' ||
    fail "the imitation got a query: $(mock_control exact)"
await_within 120 'an unmarked request' is_sent_to unlogged /api/generate
is_sent_to logged '/api/generate?drover' || fail 'the mark has been dropped'
