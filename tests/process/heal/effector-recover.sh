#!/bin/bash
# Fencing tokens are log indexes.  After a recovery from a log that lagged,
# a member and a non-member must both accept steps with lower tokens.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

# run NODE VERB...
run() {
	ctl "$@" >"$work/out" 2>&1 || fail "$*: $(cat "$work/out")"
}

join_with_backend() {
	local port
	port=$(free_port)
	join_node "$1" 'backends:' '  - name: one' \
	    "    url: http://127.0.0.1:$port" \
	    "    command: $DROVER_BUILD/tests/mock-backend -k llama-server $port"
}

# restart LEADER NODE
restart() {
	local plans=".plans | map(select(.target == \"$2/one\"))"
	await "$1 to see the backend of $2" has "$1" "backends?node=$2" \
	    '.backends[0].state == "up"'
	run "$1" restart "$2/one" -r test -y --force "$2/one"
	await "the restart on $2 to end" has "$1" 'plans?ended=yes' \
	    "$plans | any(.state | test(\"succeeded|failed|rolled\"))"
	has "$1" 'plans?ended=yes' "$plans | all(.state == \"succeeded\")" ||
	    fail "the restart on $2 failed: $(ctl "$1" plans --ended)"
}

found_cluster
join_with_backend n2
join_node n3
await "three voters" has n3 nodes \
    '[.nodes[] | select(.role == "voter")] | length == 3'
await "n3 to have the CA key" test -f "$work/n3/state/cluster/ca.key"
seat=--plain join_with_backend n4
await "n3 to know n4" is_up n3 n4

stop_node n3
for i in $(seq 200); do
	run n1 key put key -r "entry $i"
done
restart n1 n2
restart n1 n4
kill_node n1

run n3 cluster recover n3 --yes --state-directory "$work/n3/state"
run_node n3
await "n3 to be the leader" has n3 policies '.reply.number == 1000'
await "n2 to have the recovered log" members n3 standby 1
await "n4 to accept the new members" \
    grep -q '"leader":"n3"' "$work/n4/state/cluster/roster.json"
run n3 cluster remove n1 --force n1
restart n3 n2
restart n3 n4
