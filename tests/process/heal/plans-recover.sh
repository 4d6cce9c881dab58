#!/bin/bash
# A request blocks the only slot of a server.  One approval cancels it, and the
# server is not restarted.  After a crash, requests wait for the restart.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

port=$(free_port)
install /dev/stdin "$work/server" <<END
#!/bin/sh
while [ -e "$work/paused" ]; do sleep 0.1; done
echo \$\$ >"$work/server.pid"
exec python3 "$mock_program" ollama $port m loaded=1
END
cleanup_test() {
	rm -f "$work/paused"
	kill "$(cat "$work/server.pid")" 2>/dev/null || true
}
# Only the plan may make a request wait.
routers=yes router_lines=$'  queue_time: 500ms\n  outage_time: 0s' \
    configure n1 'backends:' \
    '  - name: one' "    url: http://127.0.0.1:$port" '    slots: 1' \
    "    command: $work/server" 'policies:' '  - name: crashes' \
    '    class: backend.crash' '    allow: backend.restart' \
    '  - name: bold' '    stage: auto' '    auto_below: 59' \
    '    veto_below: 59'
run_node n1

# infer PROMPT [CURL OPTION...]
infer() {
	curl -sS --fail-with-body --noproxy '*' "${@:2}" \
	    "http://$(router_of n1)/api/generate" \
	    -d "{\"model\": \"m\", \"prompt\": \"$1\", \"stream\": false}"
}

# newest STRATEGY FILTER: the filter accepts the last plan with the strategy.
newest() {
	has n1 'plans?ended=yes' \
	    "[.plans[] | select(.strategy == \"$1\")][-1] | $2"
}

# probe_until FILTER: send a request, and check the last resort.
probe_until() {
	infer a -m 5 >/dev/null 2>&1 || true
	newest backend.recover "$1"
}

proposed() {
	ctl n1 -j plans |
	    jq "[.plans[] | select(.strategy == \"$1\")][-1].id"
}

await "the model" has n1 models 'any(.models[]; .state == "loaded")'
await "a response" infer a -o /dev/null
server=$(cat "$work/server.pid")
start blocker infer hold:m
blocker=$last
await "the request to hold the slot" output_has hold:m \
    curl -sS --noproxy '*' "127.0.0.1:$port/mock"
await_within 120 "a last resort" probe_until \
    '.state == "proposed" and (.reason | test("cancel"))'
id=$(proposed backend.recover)
output_has 'may cut 1 request in flight (the oldest' ctl n1 plan "$id" ||
    fail "the preview omits the request: $(ctl n1 plan "$id")"
ctl n1 approve "$id" >/dev/null </dev/null
await_within 120 "the plan to succeed" probe_until '.state == "succeeded"'
await_within 30 "the blocking request to end" gone "$blocker"
grep -q 'an operator cancelled the request' "$work/blocker.log" ||
    fail "the client was not given the reason"
has n1 "plans/$id" '[.steps[] | select(.state == "done").operation] ==
    ["request.cancel", "repair.check"]' || fail "$(ctl n1 plan "$id")"

touch "$work/paused"
kill -KILL "$server"
await_within 120 "a restart plan" newest backend.restart '.state == "proposed"'
! infer a -m 60 >/dev/null 2>&1 || fail "a crashed server responded"
ctl n1 approve "$(proposed backend.restart)" >/dev/null </dev/null
is_waiting() {
	has n1 requests 'any(.requests[]; .state == "waiting")' && return
	# A request fails until the router has learned of the restart.
	[ -n "${client:-}" ] && ! gone "$client" && return 1
	start client infer b
	client=$last
	return 1
}
await "a request to wait for the restart" is_waiting
rm "$work/paused"
wait "$client" || fail "the request failed during the restart"
