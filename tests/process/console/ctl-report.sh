#!/bin/bash
# One node reports another's models, failures, incident and repair.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes seat=--plain
time_scale 10
port=$(free_port)
mock_server spare ollama 0 m
spare=$mock_url
mock_server lost ollama 0 m,big loaded=1 token_time=0.02
lost=$last
found_cluster "backends: [{name: spare, url: \"$spare\"}]"
join_node n2 backends: "  - {name: lost, url: \"$mock_url\"}" \
    "  - {name: kept, kind: ollama, url: \"http://127.0.0.1:$port\"," \
    "     user: $(id -un), command: \"env DROVER_TEST_DIRECTORY=$work" \
    "       python3 $mock_program ollama $port k\"}"
await "the models" has n1 routes '.routes | length == 4'
await "the router" output_has '"big' curl -sSf "$(router_of n1)/api/tags"

generate() {
	curl -sSf "$(router_of n1)/api/generate" -d '{"model": "m", "stream":
	    false, "prompt": "hi", "options": {"num_predict": 10}}' >/dev/null ||
	    fail "a request failed"
}

output_has 'is likely to fit' ctl n1 load n2/lost big --preview ||
    fail "the preview of a load has no estimate"
output_has '^Next load .*is likely to fit' ctl n1 model show big ||
    fail "the card of a model has no estimate"
output_has 'counts as one' ctl n1 load n2/lost big --preview ||
    fail "guessed slots are shown as a fact"
ctl n1 -j model pull new:900000b n2/lost --preview |
    jq -e '.fit.verdict | startswith("no_")' >/dev/null ||
    fail "the preview of a pull has no estimate"

# A response that is not streamed shows the speed through the server's timing.
generate
is_used='any(.models[]; .name == "m:latest" and .backend == "lost" and
    .last_used > 0 and .speed > 0 and .speed <= 56)'
await "the last use" has n1 models "$is_used"
for metric in m m:latest m:tokens n2/lost:vram lost m:speed latency; do
	await "the graph of $metric" "$bin/drovergraph" -d "$work/n1/run" \
	    --csv $metric
done
output_has ttft_p99 "$bin/drovergraph" -d "$work/n1/run" ttft ||
    fail "the graph of ttft hides the slowest requests"

mock_set lost '{"faults": {"m:latest": "fail"}}'
generate
await "the failure that was retried elsewhere" has n1 routes \
    'any(.routes[]; .backend == "lost" and .failures == 1)'

# The crash is critical unless the leader knows of another loaded replica.
await "the second replica" has n1 models \
    'any(.models[]; .backend == "spare" and .state == "loaded")'
plan=$(ctl n1 -j restart n2/kept -r test --force n2/kept | jq .index)
kill "$lost"
await "the fault" fault_text n1 backend.crash
has n1 events 'any(.events[]; .kind == "fault.opened" and .severity == "major"
    and (.text | contains("backend.crash")))' ||
    fail "the event lacks the severity of its fault: $(ctl n1 events)"
# The fault's text exceeds the 79 bytes that an event holds.
whole='fault\.[a-z]* *fault/[0-9]* .\{84\}'
await "a whole event in droverctl" output_has "$whole" ctl n1 events
await "a whole event in droverstat" output_has "$whole" \
    "$bin/droverstat" -d "$work/n1/run" --events
await "the restart" has n1 "plans/$plan" '.plans[0].state == "succeeded"'
output_has 'nothing to undo' ctl n1 plan "$plan" &&
    output_has 'nothing to undo' ctl n1 rollback "$plan" --preview ||
    fail "the restart seems to have something to undo"

for line in '^major .* lost on n2 has failed' 'is still active' \
    "P$plan backend.restart on n2/kept" '^m  *2  *100%  *100%  *0'; do
	await "the report to have $line" output_has "$line" ctl n1 report
done
await "a shorter period to omit the plan" has n2 'report?last=1' \
    "all(.plans[]; .id != $plan) and .faults != []"
has n1 'report?last=0' '.reply.name == "BAD_FIELD"' ||
    fail "an empty period is accepted"

# The last use outlasts the node, although the model is now only on disk.
stop_node n2
output_has 'this node only' ctl n2 report || fail "there is no local report"
output_has 'running' ctl n2 report || fail "the local report gives no reason"
mock_server lost2 ollama "$mock_port" m,big
run_node n2
await "the stored last use" has n2 models "$is_used"
