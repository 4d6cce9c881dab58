#!/bin/bash
# Acknowledged commands are durable.  The core, the parent or both are killed
# repeatedly while commands arrive.  After each restart, every acknowledged
# command is present exactly once, and the drain and the hold are unchanged.
# With --service, the children of a root droverd run as another user.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/door-library.sh"

if [ "${2:-}" = --service ]; then
	[ "$(id -u)" -eq 0 ] || skip 'service mode needs root'
	id -u nobody >/dev/null 2>&1 || skip 'the user nobody does not exist'
	chmod 0755 "$work"
	mkdir -m 0755 "$work/libexec"
	cp "$bin/drover-core" "$bin/drover-gpu" "$work/libexec"
	# start_droverd uses these options.
	# shellcheck disable=SC2034
	options="--service --user nobody --libexec-directory $work/libexec"
fi

start_droverd
await "the API responds" ready
await "the node is registered" registered
node=$(ask nodes | jq -r '.nodes[0].name')

must 1000 POST holds \
    '{"scope":"cluster","for_seconds":7200,"reason":"kernel update"}'
hold=$(index_of "$answer")
drain='{"reason":"kernel update","deadline_seconds":3600,"request":"drain-1"}'
must 1000 POST "nodes/$node/drain" "$drain"
drained=$(index_of "$answer")
await "the drain is shown" has "nodes/$node" ".node.drain_index == $drained"
deadline=$(ask "nodes/$node" | jq .node.drain_deadline)
begin=$(date +%s)

start_client() {
	client "$work/$1.acked" "$1" 2>"$work/$1.log" &
	clients="$clients $!"
	started="$started $!"
}
clients=
start_client a
start_client b

# Check the drain's actor, reason and deadline.  Cluster time stops while no
# core runs, so the deadline may move by at most that time.
drain_stands() {
	local slack=$((($(date +%s) - begin + 2) * 1000000000))
	has "nodes/$node" ".node | .state == \"drain\" and
	    (.drain == \"draining\" or .drain == \"drained\") and
	    .drain_who == \"$(id -un)\" and
	    .drain_reason == \"kernel update\" and
	    .drain_index == $drained and
	    .drain_deadline >= $deadline - 2000000000 and
	    .drain_deadline <= $deadline + $slack"
}
hold_stands() {
	has holds "[.holds[] | select(.id == $hold)] | length == 1 and
	    .[0].scope == \"cluster\" and .[0].reason == \"kernel update\""
}
acked() {
	cat "$work"/?.acked 2>/dev/null | wc -l
}
more_acked() {
	[ "$(acked)" -ge $((before + 20)) ]
}

round=0
for how in core everything core parent in_order everything core parent; do
	round=$((round + 1))
	before=$(acked)
	await "actions are acknowledged" more_acked
	case $how in
	in_order)	restart_in_order ;;
	*)		kill_$how ;;
	esac
	await "the core is ready after stopping $how" ready
	await "the node is still drained" drain_stands
	hold_stands || fail "the hold is gone: $(ask holds)"
done
before=$(acked)
await "actions are acknowledged at the end" more_acked
touch "$work/stop"
for pid in $clients; do
	wait "$pid" || fail "a client was refused"
done
cat "$work"/?.acked >"$work/acked"
check_acknowledged "$work/acked"
[ "$(ask notes | jq '.notes | length')" -eq \
    "$(grep -c note.put "$work/audit.tsv")" ] ||
    fail "the notes do not match the audit log"

# The audit log has the actor and the reason, and the segment has the state.
act=$(ask 'audit?limit=1000' |
    jq -c ".audit[] | select(.request == \"drain-1\")")
[ -n "$act" ] || act=$(ask "audit?object=node/$node" |
    jq -c ".audit[] | select(.request == \"drain-1\")")
echo "$act" | jq -e ".actor == \"$(id -un)\" and
    .note == \"kernel update\" and .verb == \"node.drain\" and
    .id == $drained" >/dev/null || fail "wrong audit record for the drain: $act"
must 1000 POST "nodes/$node/drain" "$drain"
[[ $answer == *'"repeated":true'* ]] && [ "$(index_of "$answer")" = \
    "$drained" ] || fail "the drain was done twice: $answer"
"$bin/droverstat" -d "$run" -t node -a >"$work/node"
grep -q 'kernel update' "$work/node" ||
    fail "the segment does not show the drain: $(cat "$work/node")"

# Nothing is in flight, so the drain finishes by itself and is reported once.
node_drained() {
	has "nodes/$node" '.node | .drain == "drained" and .drain_ended > 0'
}
await_within 20 "the drain ends" node_drained
[ "$(events node.drain)" -le 1 ] || fail "the drain was reported again"

# An undrain and a release are durable too.
must 1000 POST "nodes/$node/undrain" '{"reason":"done"}'
must 1000 DELETE "holds/$hold" '{"reason":"done"}'
kill_everything
await "the core is ready" ready
in_service() {
	has "nodes/$node" '.node | .drain == "in service" and .state == "up"'
}
await "the node is in service" in_service
has holds "[.holds[] | select(.id == $hold)] == []" ||
    fail "the hold is back"
take_audit "$work/audit.tsv"
[ "$(grep -c 'node.drain' "$work/audit.tsv")" -eq 1 ] ||
    fail \
    "expected one drain in the audit log: $(grep node.drain "$work/audit.tsv")"
stop_droverd
ls "$state"/*.damaged* "$state"/cluster/*damaged* 2>/dev/null &&
    fail "a state file was set aside"
echo "$(wc -l <"$work/acked") acts acknowledged over $round ends"
