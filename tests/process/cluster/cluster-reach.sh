#!/bin/bash
# A node that cannot reach the leader sends its requests through another member.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

# n1 must remain the leader even if it stalls for a few seconds.
three_voters '  election_timeout: 5s'
configure n4
sed -i 's/^  listen: "127.*/  listen: ""/' "$work/n4/drover.conf"
join n4 "$(invite n1 --plain)" ||
    fail "n4 cannot join: $(cat "$work/join.out")"
run_node n4
await "n1 sees n4" is_up n1 n4

# Nothing listens at this address.  n1 connects to the other members, but n4
# accepts no connections.
stop_node n1
sed -i 's/^  address: .*/  address: 127.0.0.77/' "$work/n1/drover.conf"
run_node n1
await "n1 is back" members n1 voter 3
# n2 may briefly still show n1 as the leader from before the restart.
await "n1 is the leader" ctl n2 cluster transfer n1
# n4 must store the new address before it restarts and loses its link.
await "n4 has the new address of n1" grep -q '127.0.0.77' \
    "$work/n4/state/cluster/roster.json"
# Other nodes may still give n4 the old address of n1.  If so, try again.
is_cut_off() {
	stop_node n4
	: >"$work/n4.log"
	run_node n4
	await "n4 knows the leader" has n4 cluster/status \
	    '.members[] | select(.name == "n1") | .role == "leader"'
	await "n4 cannot reach n1" grep -q 'cannot link to n1' \
	    "$work/n4.log"
	no_match -q 'linked with n1' "$work/n4.log"
}
await "n4 is cut off from n1" is_cut_off
ctl n4 note n4 "by another way" >"$work/out" 2>&1 ||
    fail "n4 cannot forward an action: $(cat "$work/out")"
await "the audit log shows the forwarded action" has n2 audit 'any(.audit[];
    .verb == "note.put" and (.origin | test(" at n4 at n[23]$")))'

# When n4's certificate is about to expire, another member renews it.
stop_node n4
recertify n4 "$work/n1/state/cluster" 864000
run_node n4
await "n4 has a new certificate" is_good_for n4 2592000
