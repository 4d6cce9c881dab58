#!/bin/bash
# The only member has no receiver, so other nodes deliver its notifications,
# each exactly once.  They also report its loss once, although they have no
# links to each other.  Losing the last of them is a fault.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

: >"$work/notified.log"
install /dev/stdin "$work/SECRET" <<END
#!/bin/sh
echo "\$1 \$DROVER_STATE \$DROVER_CLASS \$DROVER_TARGET" >>"$work/notified.log"
END
roles=('  voters: 1' '  standbys: 0')
# join_holder NODE RECEIVER
join_holder() {
	join_node "$1" "${roles[@]}" "notify: [{name: $2, delay: 1s," \
	    "  class: '[ln]*[ne]', command: $work/SECRET $1}]"
}
heard() {
	await_within 120 "the notification \"$1\"" grep -qx "$1" \
	    "$work/notified.log"
}
# heard_only LINE...: the nodes that serve the cluster have sent just these.
heard_only() {
	diff <(printf '%s\n' "$@") <(grep -v '^n5 ' "$work/notified.log") ||
	    fail "unexpected notifications"
}
# warns NODE TEXT
warns() {
	{ ctl "$1" doctor --file "$work/$1/drover.conf" \
	    --state-directory "$work/$1/state" || :; } | finds "$2"
}

found_cluster "${roles[@]}"
for node in n2 n3 n4; do
	join_holder $node ops
done
seat=--plain join_holder n5 private
await "the holders" has n1 notify \
    '[.notify[] | .name, (.nodes | sort)] == ["ops", ["n2", "n3", "n4"]]'
ctl n1 notify test >"$work/test.log" || fail "the test was not delivered"
output_lacks SECRET ctl n1 notify || fail "the command has left its node"
! warns n1 'send alerts' || fail "doctor warns although three nodes deliver"
for node in n2 n3 n4; do
	await "$node to save the holders" \
	    grep -q '"n4"' "$work/$node/state/cluster/receivers.json"
done

echo "a planned stop is silent, and the next holder reports the lost leader"
stop_node n2
await "the fault of n2" has n1 faults 'any(.faults[]; .target == "n2" and
    .class == "node.down" and .severity == "minor")'
kill_node n1
heard 'n3 open leader.none the cluster'
heard 'n5 open leader.none the cluster'
run_node n1
heard 'n3 over leader.none the cluster'
for node in n3 n4 n5; do
	await "$node to be up" is_up n1 $node
done

echo "the last holder reports the loss of another"
kill_node n3
heard 'n4 open node.down n3'
heard_only 'n2 test test n1' 'n3 open leader.none the cluster' \
    'n3 over leader.none the cluster' 'n4 open node.down n3'
no_match '^n5 .* \(test\|node.down\) ' "$work/notified.log" ||
    fail "a plain node has served the cluster"
for node in n1 n4 n5; do
	await "doctor on $node to warn" warns $node 'only n4 can send alerts'
done

kill_node n4
await "a fault for the last receiver" fault_text n1 notify.failing
run_node n2
await "the fault to end" fault_is_over n1 notify.failing
heard 'n2 \(open\|again\) node.down n[34]'
