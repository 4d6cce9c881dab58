#!/bin/bash
# Operate a model that llama.cpp's real RPC backend spreads over three hosts.
# Its text equals that of one machine.  Upgrading or draining a worker cuts no
# response, and the loss of one causes a single alert that names it.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/spread-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
router_lines='  stop_time: 1s'
: >"$work/alerts"
cat >"$work/alert" <<-END
	#!/bin/sh
	jq -c . >>"$work/alerts"
END
chmod +x "$work/alert"
# shellcheck disable=SC2034 # for spread-library.sh
rpc_prefix="env LD_PRELOAD=$DROVER_BUILD/tests/real-pace.so \
PACE=$work/NODE.pace PACE_REACHED=$work/reached"
# Only n1 has the receiver, which a host without a link could not reach.
start_group "notify: [{name: ops, command: $work/alert}]"

start_on n1 alone "${llama_server[@]}" --port 8081
await 'one machine to respond' generate 8081 1
for prompt in 'The capital of France is' 'def fibonacci(n):' 'Once upon a time'
do
	expected=$(generate 8081 32 "$prompt" | jq -e '.choices[0].text')
	got=$(generate 11435 32 "$prompt" | jq -e '.choices[0].text')
	[ "$got" = "$expected" ] || fail "the group wrote $got, not $expected"
done
kill "$last"

# worker NODE FILTER: check the row of a worker's RPC server.
worker() {
	has n1 backends ".backends[] |
	    select(.node == \"$1\" and .name == \"rpc-server\") | $2"
}
# rpc_server_of NODE
rpc_server_of() {
	pgrep -P "$(pgrep -P \
	    "$(cut -d' ' -f1 "$work/$1/state/effector/children/+rpc")")"
}
count_starts() {
	grep -c 'connected to all members' "$work/n1/state/backends/big.log"
}
worker n2 '.state == "up"' || fail 'the RPC server is not listed'
output_has 'Starting RPC server' ctl n3 logs n3/rpc-server --limit 500 ||
    fail "the RPC server's log is missing: $(ctl n3 logs n3/rpc-server 2>&1)"

# Send requests until the file "stop" exists, and fail with the first error.
keep_asking() {
	until [ -e "$work/stop" ]; do
		generate 11435 48 | jq -e '.usage.completion_tokens == 48' ||
		    return
	done
}
start traffic keep_asking
traffic=$last starts=$(count_starts)
router=$(pgrep -P "$(pid_of_node n2)" -x drover-router)
# A new file makes droverd replace all of its processes.
install "$bin/droverd" "$work/bin"
kill -USR2 "$(pid_of_node n2)"
await 'the old router to exit' gone "$router"
await 'droverd to run the new file' test "/proc/$(pid_of_node n2)/exe" -ef \
    "$work/bin/droverd"
touch "$work/stop"
wait "$traffic" || fail 'the upgrade has cut a response'

start long generate 11435 120
long=$last
await 'a request to run' has n1 backends '.backends | any(.in_flight == 1)'
ctl n1 maintenance start n3 -r kernel --yes --force n3 >/dev/null
await_within 120 'n3 to be drained' has n1 nodes/n3 '.node.drain == "drained"'
wait "$long" || fail 'the drain has cut a response'
# The drain explains the refusals, for longer than requests.failing needs.
refused_for() {
	! generate 11435 1 && [ $((SECONDS - began)) -ge "$1" ]
}
began=$SECONDS
await 'requests to be refused' refused_for 40
has n1 faults '[.faults[] | select(.class | test("^(requests|model.unav)")) |
    "\(.class) \(.target)"] == ["model.unavailable n3"]' ||
    fail "the maintenance has other faults: $(ctl n1 faults)"
ctl n1 maintenance end n3 >/dev/null
await 'a response after the drain' generate 11435 4
[ "$(count_starts)" = "$starts" ] || fail 'the group has restarted'

old=$(rpc_server_of n3)
ctl n1 restart n3/rpc-server -r test --yes --force n1/big --wait \
    >"$work/restart.log" 2>&1 || fail 'cannot restart the RPC server'
gone "$old" || fail 'the old RPC server is still running'
await 'a response after the restart' generate 11435 4

is_quiet() {
	has n1 faults '.faults | all(.severity == "minor" or
	    (.state | test("cleared|resolved|closed")))'
}
are_alerts_over() {
	jq -se 'group_by(.incident // .fault) | all(last.what == "over")' \
	    "$work/alerts"
}
# begin_loss: start a response, which the loss of a worker will interrupt.
begin_loss() {
	await_within 120 'the faults to end' is_quiet
	await 'the alerts to end' are_alerts_over
	await 'the nodes to have settled' has n1 nodes \
	    '.nodes | all(.state == "up" and now - .state_since / 1e9 > 20)'
	: >"$work/alerts"
	start doomed generate 11435 120
	await 'a request to run' has n1 backends \
	    '.backends | any(.in_flight == 1)'
	began=$SECONDS
}
# is_named PATTERN: succeed if a fault's target and text match.
is_named() {
	has n1 faults ".faults | any(.state != \"suspected\" and
	    (\"\\(.class) \\(.target) \\(.text)\" | test(\"$1\")))"
}
# await_alert PATTERN NODE
await_alert() {
	await_within 30 "a fault that matches $1" is_named "$1"
	echo "named after $((SECONDS - began)) s: $1"
	await "an alert that names $2" grep -q "$2" "$work/alerts"
	named=$1
}
end_loss() {
	await_within 120 'the group to respond again' generate 11435 4
	await_within 120 'the faults to end' is_quiet
	is_named "$named" || fail "the fault has lost its cause: $(ctl n1 faults)"
	jq -r '"\(.what): \(.title): \(.text)"' "$work/alerts"
	jq -se 'map(select(.what == "open")) | length == 1' "$work/alerts" \
	    >/dev/null || fail 'the loss has not caused exactly one alert'
}
restart_plan() {
	ask n1 plans | jq -e '.plans[] | select(.state == "proposed" and
	    .strategy == "backend.restart") | .id' >"$work/plan"
}
repair() {
	await 'a restart to be proposed' restart_plan
	ctl n1 approve "$(<"$work/plan")" --yes >/dev/null
	await_within 120 'the plan to succeed' has n1 "plans/$(<"$work/plan")" \
	    '.plans[0].state == "succeeded"'
}

begin_loss
kill -STOP "$(rpc_server_of n2)"
await_alert 'wait.* for n2: the RPC server is stopped' n2
await 'the cause' has n1 faults '.faults | any(.diagnosis == "worker")'
worker n2 '.state == "silent"' || fail 'the frozen worker is shown as healthy'
repair
end_loss

begin_loss
kill -KILL "$(rpc_server_of n3)"
await_alert 'wait.* for n3: the RPC server was killed by signal 9' n3
has n1 faults '.faults | all(.class != "backend.crash" or .flaps == 0)' ||
    fail "the second loss continues the first: $(ctl n1 faults)"
end_loss

# The server's computation blocks for an hour, as in a deadlock.  The fault is
# the head's, whose restart repairs the worker.
stream=true begin_loss
await 'the response to begin' grep -q '^data:' "$work/doomed.log"
truncate -s 3600000 "$work/n2.pace"
await 'the hang to be found' is_named '^backend.stuck n1/big'
await_alert '^backend.stuck n1/big' 'the worker n2, which has not replied'
rm "$work/n2.pace"
repair
end_loss

begin_loss
cut_link n3
await_alert '^node.down n3' n3
await 'the group to stop' has n1 backends \
    '.backends | any(.message | startswith("waits for n3"))'
restore_link n3
end_loss

# Without its processes, a host refuses connections at once.
begin_loss
await 'the processes of n2 to exit' kill_processes "$(<"$work/n2/place")"
await_alert '^node.down n2' n2
await 'the group to stop' has n1 backends \
    '.backends | any(.message == "waits for n2: connection refused")'
has n1 faults '.faults | all(.class != "backend.crash" or
    (.state | test("cleared|resolved|closed")))' ||
    fail "the group has a fault of its own: $(ctl n1 faults)"
run_node n2
end_loss
