#!/bin/bash
# The state of a node that does not lead is damaged, then gone, and the others
# give it back: the audit says so, and an event on that node, though it never
# leads.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

# n1 leads on, also where it stalls for some seconds.
three_voters '  election_timeout: 5s'
[ "$(leader n1)" = n1 ] || fail "n1 does not lead"

# written WHAT: in the audit, once, by n3 about itself.
written() {
	has n1 'audit?limit=100' "[.audit[] | select(.verb == \"state.mended\"
	    and .object == \"node/n3\" and .actor == \"drover/n3\" and
	    (.note | contains(\"$1\")))] | length == 1"
}
# told EVENT TEXT: on n3, since it runs again.
told() {
	"$bin/droverstat" -d "$work/n3/run" -e | grep " n3 .*$1 .*$2"
}
is_settled() {
	[ ! -e "$work/n3/state/state.mended" ]
}
comes_back() {
	run_node n3
	await 30 "the audit has: $1" written "$1"
	await 10 "n3 tells that it is repaired" told state.mended "$2"
	await 10 "n3 tells of the damage" told state.damaged ""
	await 10 "n3 knows that it is written down" is_settled
}

# What is in the file when it was closed in order.
stop_node n3
printf 'scribble scribble scribble' | dd of="$work/n3/state/state.db" bs=1 \
    seek=8192 conv=notrunc 2>/dev/null
printf 'scribble' | dd of="$work/n3/state/state.db" bs=1 seek=4100 \
    conv=notrunc 2>/dev/null
comes_back "state.db was damaged" "by drover/n3: state.db was damaged"

kill_node n3
rm "$work"/n3/state/state.db "$work"/n3/state/state.db-*
comes_back "state.db was gone" "by drover/n3: state.db was gone"

# The same once more is another act.
kill_node n3
rm "$work"/n3/state/state.db "$work"/n3/state/state.db-*
run_node n3
twice() {
	has n1 'audit?limit=100' '[.audit[] | select(.verb == "state.mended" and
	    (.note | contains("state.db was gone")))] | length == 2'
}
await 30 "it is written down again" twice
await 10 "n3 knows that it is written down" is_settled
[ "$(leader n1)" = n1 ] || fail "n1 does not lead any more"
