#!/bin/bash
# A server quotes its key and another secret in every error.  The key must be
# removed everywhere, and the other secret wherever the effector has the text.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/hosted-library.sh"
time_scale 8

echo quince-team >"$work/key"
replies=$(jq -nc '{error: "refused by quince-team and plumtree-team"} as $error |
    [{match: "^POST /api/pull .*late", chunks: [
        ["{\"status\":\"pulling\"}\n{\"error\":\"refused by quin", 1],
        ["ce-team and plumtree-team\"}\n", 1]]},
    {match: "^POST /api/pull", status: 400, body: $error},
    {match: "^(POST /api/(copy|generate)|DELETE)", status: 500, body: $error}]')
port=$(free_port)
start ollama env HF_TOKEN=plumtree-team "$DROVER_SOURCE/tests/mock/serve" \
    ollama "$port" tiny loaded=1 "replies=$replies"
await "the server to listen" curl -sf "http://127.0.0.1:$port/mock"
router_run 'backends:' '  - name: ollama' "    url: http://127.0.0.1:$port" \
    "    key_file: $work/key"
await "the model" output_has tiny curl -sf "$router/api/tags"

echo "a client does not receive the key"
# expect_error PATH JSON [CURL OPTION...]
expect_error() {
	curl -sS --max-time 60 "$router$1" -d "$2" "${@:3}" >"$work/response"
	grep -q 'refused by' "$work/response" &&
	    no_match quince "$work/response" ||
	    fail "$1 $2: $(<"$work/response")"
}
for model in early late; do
	for stream in true false; do
		expect_error /api/pull \
		    "{\"model\": \"$model\", \"stream\": $stream}"
	done
done
expect_error /api/copy '{"source": "tiny", "destination": "other"}'
expect_error /api/delete '{"model": "tiny"}' -X DELETE

echo "the result of a step has neither secret"
await "the feature level" eval 'ctl -j cluster |
    jq -e ".state.feature_level >= 17"'
! ctl model pull early n1 -r test --yes --wait >"$work/pull.log" 2>&1 ||
    fail "the pull succeeded"
# The first step goes through the router, and the second one to the server.
! "$bin/drover-effector" --act "$work/state" "$work/drover.conf" model.load \
    n1 1.1.1 5 n1/ollama tiny 0 >"$work/load.log" 2>&1 ||
    fail "the model was loaded"
for file in pull load; do
	grep -qF 'and [...]' "$work/$file.log" || fail "$(<"$work/$file.log")"
done
for verb in audit events plans; do
	ctl -j $verb
done >"$work/shared.log"
grep -rqa 'refused by' "$work/state/cluster/log" ||
    fail "the Raft log lacks the error"
no_match -raoE 'quince|plumtree' "$work"/{pull,load,shared}.log \
    "$work/state/cluster/log" || fail "a secret has left the effector"

echo "the errors of requests and canaries are stored without the key"
# Ollama gets a canary only after requests have failed.
expect_error /api/generate '{"model": "tiny", "prompt": "hello"}'
has_failed_canary() {
	generate 1
	output_has 'the last error was ..refused by' ctl -j faults
}
await "a failed canary" has_failed_canary
await "the request in the log" grep -q 'api/generate.*refused by' \
    "$work/state/access.log"
ctl -j faults >"$work/faults.log"
no_match -rao -D skip quince "$work"/{run,state,faults.log,droverd.log} ||
    fail "the key has leaked"
