#!/bin/bash
# The leader learns which failures on another node are the backend's own.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes seat=--plain
mock_server other ollama 0 k
found_cluster "backends: [{name: other, url: \"$mock_url\"}]"
mock_server one ollama 0 m loaded=1
join_node n2 "backends: [{name: one, url: \"$mock_url\"}]"

generate() {
	curl -sf -m 10 "$(router_of n2)/api/generate" \
	    -d '{"model": "m", "stream": false, "prompt": "hi"}' >/dev/null
}

# shows TABLE FILTER: the leader's row of the backend matches.
shows() {
	"$bin/droverstat" -d "$work/n1/run" -j -t "$1" >"$work/$1.log" &&
	    jq -e ".tables.$1 | any(.backend == \"one\" and $2)" "$work/$1.log"
}

is_blamed() {
	! generate && shows offload '.blamed > 0'
}

await "a response" generate
mock_set one '{"faults": {"m:latest": "fail"}}'
! generate || fail "the request did not fail"
await "the failure" shows route '.failures > 0'
await "an error of one request to be excused" shows offload '.blamed == 0'
mock_set one '{"faults": {"m:latest": "drop"}}'
await "dropped connections to be blamed" is_blamed
