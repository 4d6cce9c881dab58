#!/bin/bash
# A node that the leader cannot reach is reported as isolated if another member
# reaches it or if its interface dropped packets beforehand.  If it has died, it
# is reported as down.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
command -v python3 >/dev/null || skip "python3 is not installed"

add_hosts n1 n2 n3 n4
three_voters '  election_timeout: 5s'
seat=--plain join_node n4
await "all voters support node.isolated" has n1 cluster/status \
    '.state.feature_level >= 14'
await_leader n1

# is_only CLASS TEXT: succeed if n4 has the fault CLASS, which is node.down or
# node.isolated, and not the other one.
is_only() {
	has "$leading" faults "[.faults[] | select(.node == \"n4\" and
	    (.class == \"node.down\" or .class == \"node.isolated\") and
	    .state != \"cleared\" and .state != \"resolved\")] |
	    length == 1 and .[0].class == \"$1\" and
	    (.[0].text | startswith(\"$2\"))"
}
was_never() {
	has "$leading" faults \
	    "all(.faults[]; .node != \"n4\" or .class != \"$1\")"
}
# drops_are NODE COMPARISON: check the drop counter of n4's interface, as NODE
# sees it.  n4 reports it to every member.
drops_are() {
	"$bin/droverstat" -d "$work/$1/run" -1 -j -t device |
	    jq -e ".tables.device[] | select(.node == \"n4\" and
	    .name == \"nic/eth0\") | .in_drops $2" >/dev/null
}
for node in n1 n2 n3; do
	await "$node receives samples from n4" drops_are "$node" '>= 0'
done

echo "the leader alone does not hear it"
cut_link n4 "$leading"
await_within 90 "n4 is cut off" is_only node.isolated \
    "cut off: unreachable from $leading only"
was_never node.down || fail "n4 was marked down"
ctl "$leading" faults

echo "it dies"
kill_node n4
await_within 90 "n4 is down" is_only node.down "no contact"
ctl "$leading" faults

echo "its link loses packets, and then all"
restore_link n4 "$leading"
run_node n4
await_within 90 "n4 is back" is_up "$leading" n4
# Frames with an unknown EtherType count as dropped.
drop_frames() {
	python3 - <<-END
	import socket
	out = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
	out.bind(("n4", 0))
	for _ in range(200):
	    out.send(b"\\xff" * 6 + b"\\x02" * 6 + b"\\x88\\xb5" + bytes(46))
	END
}
await "the leader sees the link of n4" drops_are "$leading" '>= 0'
drop_frames
await "the leader sees the drops" drops_are "$leading" '>= 150'
cut_link n4
await_within 90 "n4 is cut off" is_only node.isolated \
    "cut off, probably: its network link dropped packets"
ctl "$leading" faults
ctl "$leading" plans --ended
