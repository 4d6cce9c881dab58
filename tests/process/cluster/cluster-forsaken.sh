#!/bin/bash
# One of three voters is force-recovered without the other two.  When those
# return with their old log, they must not form a quorum of their own.
# DROVER_ROUNDS sets the number of rounds.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4
rounds=${DROVER_ROUNDS:-2}

three_voters
await "n3 has the CA key" test -f "$work/n3/state/cluster/ca.key"

# vote_all NODE: succeed if NODE sees three voters and a leader.
vote_all() {
	members "$1" voter 3 && see_leader "$1"
}

# round SURVIVOR OTHER OTHER together|apart
round() {
	local left=$1
	rm -f "$work/stop"
	kill_node "$2"
	kill_node "$3"
	stop_node "$left"
	"$bin/droverctl" cluster recover "$left" --yes \
	    --state-directory "$work/$left/state" >"$work/recover.out" 2>&1 ||
	    fail "cluster recover failed: $(cat "$work/recover.out")"
	run_node "$left"
	await "$left is the leader" \
	    has "$left" cluster/status "any(.members[];
	    .name == \"$left\" and .role == \"leader\")"
	nodes=$left
	# shellcheck disable=SC2034 # for cluster-library.sh
	clients=
	start_client a
	acts_go_on 90
	run_node "$2"
	[ "$4" = together ] || await "$2 is back" vote_none "$2"
	run_node "$3"
	# The other nodes are voters in their old log until they discard it, so
	# query the survivor.
	await_within 90 "$left sees three voters" members "$left" voter 3
	await_within 90 "$2 votes again" vote_all "$2"
	await_within 90 "$3 votes again" vote_all "$3"
	acts_go_on 90
	stop_clients
	nodes='n1 n2 n3'
	check_members $nodes
}
# Succeed once the node lists any members.
vote_none() {
	has "$1" cluster/status '.members | length > 0'
}

# Remove the epoch, as on a node upgraded from a release that had none.  It must
# still be accepted as a member.
upgraded() {
	stop_node "$1"
	rm "$work/$1/state/cluster/epoch"
	: >"$work/$1.log"
	run_node "$1"
}
# The core restarts when it receives the epoch, and is unavailable meanwhile.
has_epoch() {
	[ -f "$work/$1/state/cluster/epoch" ] &&
	    [ "$(grep -c 'core\.start' "$work/$1.log")" -ge 2 ]
}

for i in $(seq "$rounds"); do
	case $((i % 3)) in
	1)	round n3 n1 n2 together ;;
	2)	round n1 n2 n3 apart ;;
	*)	round n2 n3 n1 together ;;
	esac
done

# Upgrade two at once, so that the third has no quorum without them.
id=$(cat "$work/n1/state/cluster/id" "$work/n2/state/cluster/id")
upgraded n1
upgraded n2
await "n1 has the epoch" has_epoch n1
await "n2 has the epoch" has_epoch n2
await "n3 sees all nodes as voters" vote_all n3
await "n1 sees all nodes as voters" vote_all n1
no_match 'abandoning' "$work/n1.log" "$work/n2.log" ||
    fail "a valid log was abandoned"
[ "$id" = "$(cat "$work/n1/state/cluster/id" \
    "$work/n2/state/cluster/id")" ] || fail "the Raft IDs have changed"
ctl n1 note n1 "all is well" >/dev/null ||
    fail "the cluster rejects operator actions"
