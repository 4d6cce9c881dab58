#!/bin/bash
# If one node cannot deliver for the leader, the next one does, and the command
# of the first stays on its node.  Removing the last receiver is a fault,
# whether its node is removed or its configuration is reloaded.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 8

start receiver python3 "$mock_program" webhook "$work/port" "$work/seen"
mock_server models ollama $((port_base + 12)) m1-1
models=$last
await "the receiver to start" test -e "$work/port"
touch "$work/seen"
install /dev/stdin "$work/SECRET" <<END
#!/bin/sh
echo "\$DROVER_CLASS" >>"$work/tried"
echo "\$0 is broken" >&2
exit 3
END
roles=('  voters: 1' '  standbys: 0')
ops='notify: [{name: ops, delay: 0s, class: backend.crash,'

# has_holders NODE...
has_holders() {
	has n1 notify "[.notify[].nodes[]] | join(\" \") == \"$*\""
}

# reload NODE [LINE...]
reload() {
	configure "$1" "${roles[@]}" "${@:2}"
	kill -HUP "$(pid_of_node "$1")"
}

is_removal_reported() {
	fault_text n1 notify.failing | finds 'last receiver was removed'
}

found_cluster "${roles[@]}" "backends: [{name: only, url: '$mock_url'}]"
join_node n2 "${roles[@]}" "$ops command: $work/SECRET}]"
await "the first holder" has_holders n2
join_node n3 "${roles[@]}" \
    "$ops webhook: 'http://127.0.0.1:$(<"$work/port")/ops'}]"
await "both holders" has_holders n2 n3

kill -KILL "$models"
await_within 120 "the webhook of n3" grep -q backend.crash "$work/seen"
grep -qx backend.crash "$work/tried" || fail "n2 was not tried first"
grep -q 'SECRET is broken' "$work/n2.log" || fail "n2 has not logged its error"
await "the leader to log the failure" \
    grep -q 'cannot notify ops: n2: exited with status 3' "$work/n1.log"
no_match SECRET "$work/n1.log" || fail "the command has left its node"

reload n2
await "n3 to be the only holder" has_holders n3
ctl n1 cluster remove n3 --force n3 -r retired >/dev/null ||
    fail "cannot remove n3"
await "a fault after the removal of n3" is_removal_reported

reload n2 "$ops command: /bin/true}]"
await "the fault to end" fault_is_over n1 notify.failing
await "the leader to list n2" \
    grep -q '"n2"' "$work/n1/state/cluster/receivers.json"
reload n2
await "a fault after the reload" is_removal_reported
