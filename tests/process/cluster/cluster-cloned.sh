#!/bin/bash
# The disks of a follower and of the leader are cloned.  The originals keep
# their places, and a fault names both hosts.  One clone becomes a new node, and
# the other replaces its original when that stays down.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/network-library.sh"
time_scale 15
# shellcheck disable=SC2034 # The cluster library reads this.
collect_interval=1s

# clone NODE HOST: start a copy of a running node on another host.
clone() {
	local core
	core=$(pgrep -P "$(pid_of_node "$1")" -x drover-core)
	kill -STOP "$core"
	cp -a "$work/$1/state" "$work/$1/drover.conf" "$work/$2"
	kill -CONT "$core"
	forget_address "$2"
	run_node "$2"
	await "a fault names both hosts" output_has \
	    "$1 at $(ip_of "$1") has a clone at $(ip_of "$2").*join --name" \
	    fault_text n3 node.cloned
	await "the clone knows what it is" output_has "is a clone of $1" \
	    ctl "$2" cluster
	! ctl "$2" doctor >"$work/doctor.log" 2>&1 || fail "doctor is satisfied"
	grep -q 'refuses this node' "$work/doctor.log" ||
	    fail "doctor does not report the clone"
}
# is_at NODE HOST: succeed if the node is a member at the host's address.
is_at() {
	jq -e ".members[] | select(.name == \"$1\") |
	    .address == \"$(address_of "$2")\"" \
	    "$work/n3/state/cluster/roster.json"
}
closed_links() {
	cat "$work"/n[123].log | grep -c 'link to n[12] closed' || true
}

add_hosts n1 n2 n3 n4 n5
three_voters '  election_timeout: 5s'
await "n2 has the CA key" test -e "$work/n2/state/cluster/ca.key"
await_leader n3
[ "$leading" = n1 ] || ctl n1 cluster transfer n1
closed=$(closed_links)
clone n2 n4
clone n1 n5
[ "$(closed_links)" = "$closed" ] || fail "an original has lost a link"
members n3 voter 3 || fail "a voter was lost"

echo "the clone does not take over while the original reboots"
stop_node n4
power_off n2
run_node n4
await "the clone is refused" grep -q 'host at 10.77.0.4 is a clone of n2' \
    "$work/n4.log"
stop_node n4
power_on n2
run_node n2
await "n2 works" ctl n2 note n2 rebooted
is_at n2 n2 || fail "n2 has moved"

echo "the clone becomes a new node"
join_as() {
	on_host n4 "$bin/droverd" join -s "$work/n4/state" \
	    -f "$work/n4/drover.conf" --name "$1" "$(invite n1 --plain)"
}
output_has 'invalid node name "a b"' join_as 'a b' || fail "bad name accepted"
join_as n4
! compgen -G "$work/n4/state/cluster/ca.key*" || fail "n4 has the CA key"
run_node n4
await "n4 is up" is_up n1 n4

echo "a clone replaces an original that stays down"
await "n2 votes" members n2 voter 3
power_off n1
await_within 180 "the clone is n1" is_at n1 n5
await "the clone works" ctl n5 note n1 moved
await_within 120 "the faults end" fault_is_over n3 node.cloned
