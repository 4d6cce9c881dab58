#!/bin/bash
# A watch that ends without a recovery is not reported as a failed repair.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
time_scale 10

port=$(free_port)
mock aaaa "$port"
server=$last
configure n1 'policies: [{name: wait, allow: watch}]' \
    "backends: [{name: a, url: \"http://127.0.0.1:$port\"}]"
run_node n1
await "the replica" has n1 models '.models[0].state == "loaded"'
kill "$server"
watch_has_ended() {
	ctl n1 -j plans --ended | jq -e 'any(.plans[]; .strategy == "watch")'
}
await "the end of the watch" watch_has_ended
has n1 report '.plans == [] and any(.faults[]; .class == "backend.crash")' ||
    fail "$(ctl n1 report)"
