#!/bin/bash
# A node without a configured address registers the address that a STUN server
# reports, with its listening port.  The address survives a restart of the
# leader.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

start stun python3 "$tests/helpers/stun-server.py" "$work/stun.port"
await "the STUN server responds" test -s "$work/stun.port"

found_cluster
configure n2 "  stun: \"127.0.0.1:$(cat "$work/stun.port")\""
sed -i '/^  address:/d' "$work/n2/drover.conf"
join n2 "$(invite n1 --plain)" ||
    fail "n2 cannot join: $(cat "$work/join.out")"
run_node n2

outer=203.0.113.7:$((port_base + 2))
registered() {
	has n1 'audit?limit=20' "[.audit[] | select(.object == \"node/n2\" and
	    .verb == \"node.register\")][0].new | contains(\"$outer\")"
}
await "n2 is registered at $outer" registered
before=$(grep -c 'linked with n2' "$work/n1.log")
stop_node n1
run_node n1
linked_again() {
	[ "$(grep -c 'linked with n2' "$work/n1.log")" -gt "$before" ]
}
await "n1 and n2 are linked again" linked_again
await "an operator action succeeds" ctl n2 note n2 'from behind NAT'
registered || fail "the address of n2 has changed: $(ctl n1 audit)"
