#!/bin/bash
# Two of three voters were given up, and the third went on without them.  They
# come back together, with the log of before: they must not go on with that as
# a majority of their own.  DROVER_ROUNDS says how many times.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4
rounds=${DROVER_ROUNDS:-2}

three_voters
await 30 "n3 has the key of the cluster" test -f "$work/n3/state/cluster/ca.key"

# vote_all NODE: it sees that all three vote, and who leads.
vote_all() {
	members "$1" voter 3 && see_leader "$1"
}

# round LEFT OTHER OTHER: the first goes on alone.
round() {
	local left=$1
	rm -f "$work/stop"
	kill_node "$2"
	kill_node "$3"
	stop_node "$left"
	"$bin/droverctl" cluster recover "$left" --yes \
	    --state-directory "$work/$left/state" >"$work/recover.out" 2>&1 ||
	    fail "not recovered: $(cat "$work/recover.out")"
	run_node "$left"
	await 20 "$left leads" has "$left" cluster/status "any(.members[];
	    .name == \"$left\" and .role == \"leader\")"
	nodes=$left
	# shellcheck disable=SC2034 # for cluster-library.sh
	clients=
	start_client a
	acts_go_on 90
	run_node "$2"
	[ "$4" = together ] || await 60 "$2 is back" vote_none "$2"
	run_node "$3"
	# By their log of before they vote, until they have given it up.
	await 90 "$left has them vote" members "$left" voter 3
	await 90 "$2 votes again" vote_all "$2"
	await 90 "$3 votes again" vote_all "$3"
	acts_go_on 90
	stop_clients
	nodes='n1 n2 n3'
	check_members $nodes
}
# It has given up its log, or has that of the others.
vote_none() {
	has "$1" cluster/status '.members | length > 0'
}

# One that was upgraded since tells no epoch, and belongs to the others.
upgraded() {
	stop_node "$1"
	rm "$work/$1/state/cluster/epoch"
	: >"$work/$1.log"
	run_node "$1"
}
# With the epoch its core begins anew, and answers nobody meanwhile.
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

# Two at once: the third cannot lead without them.
id=$(cat "$work/n1/state/cluster/id" "$work/n2/state/cluster/id")
upgraded n1
upgraded n2
await 30 "n1 has the epoch" has_epoch n1
await 30 "n2 has the epoch" has_epoch n2
await 30 "n3 sees them vote" vote_all n3
await 30 "n1 sees them vote" vote_all n1
! grep 'gives up' "$work/n1.log" "$work/n2.log" || fail "a good log is lost"
[ "$id" = "$(cat "$work/n1/state/cluster/id" \
    "$work/n2/state/cluster/id")" ] || fail "they are others now"
ctl n1 note n1 "all is well" >/dev/null || fail "no act is done"
