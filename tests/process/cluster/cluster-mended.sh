#!/bin/bash
# A follower's state is damaged or deleted, and is restored from the other
# members.  The audit log and an event on that node report the repair, although
# the node never becomes the leader.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

# n1 must remain the leader even if it stalls for a few seconds.
three_voters '  election_timeout: 5s'
[ "$(leader n1)" = n1 ] || fail "n1 is not the leader"

# written TEXT: succeed if n3 has recorded the repair in the audit log once.
written() {
	has n1 'audit?limit=100' "[.audit[] | select(.verb == \"state.mended\"
	    and .object == \"node/n3\" and .actor == \"drover/n3\" and
	    (.note | contains(\"$1\")))] | length == 1"
}
# told EVENT TEXT: succeed if n3 has logged the event since its restart.
told() {
	"$bin/droverstat" -d "$work/n3/run" -e | grep " n3 .*$1 .*$2"
}
is_settled() {
	[ ! -e "$work/n3/state/state.mended" ]
}
comes_back() {
	run_node n3
	await "the audit log contains: $1" written "$1"
	await "n3 reports the repair" told state.mended "$2"
	await "n3 reports the damage" told state.damaged ""
	await "n3 sees that the repair was recorded" is_settled
}

# Stop cleanly, so that the WAL does not mask the damage.
stop_node n3
printf 'scribble scribble scribble' | dd of="$work/n3/state/state.db" bs=1 \
    seek=8192 conv=notrunc 2>/dev/null
printf 'scribble' | dd of="$work/n3/state/state.db" bs=1 seek=4100 \
    conv=notrunc 2>/dev/null
comes_back "state.db was damaged" "by drover/n3: state.db was damaged"

kill_node n3
rm "$work"/n3/state/state.db "$work"/n3/state/state.db-*
comes_back "state.db was missing" "by drover/n3: state.db was missing"

# An identical second repair gets its own audit entry.
kill_node n3
rm "$work"/n3/state/state.db "$work"/n3/state/state.db-*
run_node n3
twice() {
	has n1 'audit?limit=100' '[.audit[] | select(.verb == "state.mended" and
	    (.note | contains("state.db was missing")))] | length == 2'
}
await "the repair is recorded again" twice
await "n3 sees that the repair was recorded" is_settled
[ "$(leader n1)" = n1 ] || fail "n1 lost the leadership"
