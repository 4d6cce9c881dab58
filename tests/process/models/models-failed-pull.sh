#!/bin/bash
# A real Ollama cannot reach its registry.  A routed pull and a direct one are
# shown with the reason, and neither counts as a change of the models.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
real_install
real_start ollama 0
port=$(free_port)
# Nothing listens on this reserved port.
model=127.0.0.1:$(free_port)/library/other
cat >"$work/drover.conf" <<END
node: {name: n1}
collect: {interval: 500ms}
backends:
  - {name: ollama, kind: ollama, url: "$real_url"}
router: {listen: "127.0.0.1:$port"}
END
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"

# has RESOURCE FILTER
has() {
	api_request "$work/run/core.sock" 30 GET "$1" >"$work/response.log" &&
	    jq -e "$2" "$work/response.log" >/dev/null
}

pull_fails() {
	output_has 'connection refused' curl -s --noproxy '*' \
	    "127.0.0.1:$1/api/pull" -d "{\"model\": \"$model\"}"
}

has_failures() {
	has events "[.events[] | select(.kind == \"pull.failed\") | .text] |
	    length == $1 and all(contains(\"registry was refused\"))"
}

fault_says() {
	"$bin/droverstat" -d "$work/run" -j -t fault | jq -e "any(.tables.fault[];
	    .class == \"pull.failed\" and .severity == \"minor\" and
	    (.explanation | contains(\"failed to pull $1\")) and
	    (.advice | contains(\"HTTPS_PROXY\")))"
}

await 'a routed pull' pull_fails "$port"
await 'its fault' fault_says "$model"
await 'its event' has_failures 1

# drover may not be following the server's log yet, so repeat the pull.
reports_direct_pull() {
	pull_fails "$real_port" && fault_says 'a model'
}
await 'the fault of a direct pull' reports_direct_pull

# Ollama logs only the status if the registry has no such model.
start registry python3 "$mock_program" registry "$work/registry.port" "$work"
await 'the registry' test -s "$work/registry.port"
model=127.0.0.1:$(<"$work/registry.port")/library/unknown
output_has 'does not exist' real_post /api/pull \
    "{\"model\": \"$model\", \"insecure\": true, \"stream\": false}" ||
    fail 'the registry has the model'
await 'a failure without a reason' has 'events?limit=1000' \
    '.events | any(.text == "pull failed: the server reported an error")'
has events '.events | all(.kind != "models.changed")' ||
    fail 'a failed pull has changed the models'
