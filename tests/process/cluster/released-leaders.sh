#!/bin/bash
# Test each mix of released and current voters, under a leader of each version.
# Commands succeed through every node, an idle cluster holds no elections, and a
# killed leader is replaced.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/released-library.sh"

samples() {
	"$bin/droverstat" -d "$work/$1/run" -j -t node | jq .segment.version
}
has_samples() {
	[ "$(samples "$1")" -ge "$2" ]
}
terms() {
	local node
	for node in $nodes; do
		ask "$node" cluster/status | jq -c '[.members[].term] | max'
	done
}
# Stay idle for several election timeouts, and check that the term is unchanged.
rest() {
	local before
	before=$(terms)
	await "40 samples" has_samples "$1" $(($(samples "$1") + 40))
	[ "$(terms)" = "$before" ] && leads "$1" ||
	    fail "an election at rest: terms $before, then $(terms)"
}

replaced() {
	see_leader "$1" && [ "$leading" != "$2" ]
}
lose_leader() {
	local node
	kill_node "$1"
	for node in ${nodes/$1/}; do
		await "$node has another leader" replaced "$node" "$1"
		succeed old "$node" note "$node" "without $1"
	done
	come_back "$1"
}

# under NODE OTHER: run all checks with NODE as the leader.  OTHER runs the
# other version.
under() {
	say "$1 leads"
	lead "$1"
	act_everywhere
	administer "$2"
	rest "$1"
	lose_leader "$1"
}

# Check that the heartbeats of each version satisfy the other's default timeout.
# A stall would cause an election, so this test must run alone.
# shellcheck disable=SC2034 # for released-library.sh
election_timeout=1s
released_cluster
change n1 new
under n1 n2
under n2 n1
change n2 new
under n2 n3
under n3 n2
no_trouble
