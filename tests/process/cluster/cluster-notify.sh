#!/bin/bash
# When a backend dies, each receiver is notified once, even across a leader
# change.  A failed notification is retried, and the surviving node reports the
# loss of the leader.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

start receiver python3 "$mock_program" webhook "$work/port" "$work/seen"
# Use a reserved port, because it stays unused for minutes during the test.
mock_server models ollama $((port_base + 12)) m1-1
models=$last
await "the receiver to start" test -e "$work/port"
touch "$work/seen"
ln -s seen "$work/seen.log"
hook=http://127.0.0.1:$(cat "$work/port")
# Other tests can cause node.mem, which would be reported instead of the crash.
classes='    class: "*[!m]"'
notify=("notify:" "  - name: night" "    webhook: $hook/night" "    delay: 1s"
    "$classes"
    "  - name: chat" "    webhook: $hook/chat" "    form: slack"
    "    delay: 1s" "    severity: critical" "$classes"
    "  - name: program"
    "    command: sh -c 'cat >>$work/program; echo >>$work/program'"
    "    delay: 1s" "fault_tolerance:" "  self_healing:" "    enabled: false")
# A leader change caused by a stall would duplicate a notification in flight.
patient='  election_timeout: 5s'
found_cluster "$patient" "backends:" "  - name: only" \
    "    url: $mock_url" "${notify[@]}"
nodes='n1 n2 n3'
for node in n2 n3; do
	join_node "$node" "$patient" "${notify[@]}"
done
for node in $nodes; do
	await "$node sees three voters" members "$node" voter 3
done

# heard PATH FILTER: count the matching notifications.
heard() {
	sed -n "s|^/$1 ||p" "$work/seen" | jq -s "map(select($2)) | length"
}
came() {
	[ "$(heard "$1" "$2")" -gt 0 ]
}

ctl n1 notify test >"$work/out" || fail "notify test failed: $(cat "$work/out")"
grep -q '^night .*arrived' "$work/out" ||
    fail "unexpected output of notify test: $(cat "$work/out")"
came night '.what == "test"' || fail "the test notification did not arrive"
! ctl n1 notify test nobody >"$work/out" 2>&1 ||
    fail "notify test accepted an unknown receiver"
grep -q 4038 "$work/out" ||
    fail "wrong reply for an unknown receiver: $(cat "$work/out")"

# There are two faults, but only the root cause is reported.
kill -KILL "$models"
await "the webhook notification" \
    came night '.what == "open" and .target == "n1/only"'
await "the chat notification" \
    came chat '.text | startswith("critical: backend.")'
await "the command notification" grep -q '"what":"open"' "$work/program"
# The audit entry is written after delivery, and needs a quorum.
crash=$(ask n1 faults | jq -r '.faults[] | select(.class == "backend.crash").id')
await "the notification is in the audit log" has n1 audit 'any(.audit[];
    .verb == "notice.sent" and .new == "night: open" and
    .object == "fault/'"$crash"'")'

# Stop two of the three voters.
for node in n2 n3; do
	stop_node "$node"
done
await "a notification that there is no leader" \
    came night '.class == "leader.none" and
    .what == "open" and (.text | startswith("1 of 3 voters"))'
# The end of the loss is reported even if the reporting node restarts.
stop_node n1
run_node n1
run_node n2
run_node n3
# If n2 starts after the election, the leader reports that it is down, and that
# notification replaces the separate one.
restored='.leader_restored or (.class == "leader.none" and .what == "over")'
await "a notification that there is a leader again" came night "$restored"
[ "$(heard night "$restored")" = 1 ] ||
    fail "the event was not reported exactly once: $(cat "$work/seen")"

# The next leader knows what was already sent.  The receiver is unavailable when
# the fault ends, which a freshly started node detects after two minutes.
await_leader n1
before=$leading
touch "$work/seen.closed"
ctl n1 cluster transfer >/dev/null || fail "cannot transfer the leadership"
other_leads() {
	see_leader n1 && [ "$leading" != "$before" ]
}
await "another node is the leader" other_leads
mock_server models ollama "$mock_port" m1-1
await_within 150 "the failed delivery is reported" has "$leading" notify \
    'any(.notify[]; .name == "night" and (.problem | test("503")))'
rm "$work/seen.closed"
# The failed delivery may have been an earlier one, for another fault.
await_within 180 "a notification that the fault is resolved" \
    came night '.class == "backend.crash" and
    .what == "over"'
[ "$(heard night '.class == "backend.crash" and .what == "open"')" = 1 ] ||
    fail "the event was not reported exactly once: $(cat "$work/seen")"
await "the audit log has the entry" has "$leading" audit 'any(.audit[];
    .verb == "notice.sent" and .new == "night: over")'
