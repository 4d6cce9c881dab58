#!/bin/bash
# When clients give up while Ollama is loading their model, the load continues,
# and a later client finds the model loaded.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

command -v jq >/dev/null || skip "jq is not installed"
real_install
real_start ollama 0
real_models large

loaded() {
	output_has '"name":"large:latest"' curl -sS "$real_url/api/ps"
}

# Check the model's state in the core, which the router relies on.
is_known_as() {
	"$bin/droverstat" -d "$work/run" -j | jq -e ".tables.model[] |
	    select(.name == \"large:latest\").state == \"$1\""
}

# leaves SECONDS OPTION
leaves() {
	! curl -sS --max-time "$1" "$router/api/generate" -d '{"model": "large",
	    "prompt": "a", "options": {"num_predict": 100000}'"$2"'}' \
	    >>"$work/answers.txt" 2>&1 || fail "the request completed"
}

# Send a request that gives up early, until the model is loaded.
impatient() {
	loaded || { leaves 0.1 "$1"; false; }
}

router_run 'backends:' '  - name: ollama' "    url: $real_url"
await "the router to serve the backend's model" model_answers
for whole in '' ', "stream": false'; do
	! loaded || fail "the model is already loaded"
	await_within 150 "the model is loaded for impatient clients" \
	    impatient "$whole"
	# The abandoned requests must not keep generating.
	await_within 20 "nothing is left in flight" output_has '^0$' eval \
	    '"$bin/droverstat" -d "$work/run" -j |
	    jq "[.tables.route[].in_flight] | add // 0"'
	await "the router to see the model as loaded" is_known_as loaded
	real_post /api/generate '{"model": "large", "keep_alive": 0}' >/dev/null
	await "the router to see the model as unloaded" is_known_as stored
done
