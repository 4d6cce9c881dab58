#!/bin/bash
# Fencing tokens are log indexes.  A node must still accept steps after its log
# was replaced by a shorter one, through a restore or by leaving its cluster.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

run() {
	ctl n1 "$@" >"$work/out" 2>&1 || fail "$*: $(cat "$work/out")"
}

start_node() {
	run_node n1
	await 'the shared state' has n1 cluster/status \
	    '.state.feature_level >= 19'
}

# restart WHEN
restart() {
	await 'the backend' has n1 backends '.backends[0].state == "up"'
	run restart n1/one -r test -y --force n1/one
	await "the restart $1 to end" has n1 'plans?ended=yes' \
	    '.plans | any(.strategy == "backend.restart" and
	    (.state | test("succeeded|failed|rolled")))'
	has n1 'plans?ended=yes' '.plans | all(.state == "succeeded")' ||
	    fail "the restart $1 failed: $(ctl n1 plans --ended)"
}

lengthen_log() {
	for i in $(seq 20); do
		run key put "key$i"
	done
}

port=$(free_port)
configure n1 'backends:' '  - name: one' "    url: http://127.0.0.1:$port" \
    "    command: $DROVER_BUILD/tests/mock-backend -k llama-server $port"
start_node
run backup "$work/backup"
lengthen_log
restart 'in the first log'

stop_node n1
run restore "$work/backup" -y --state-directory "$work/n1/state"
start_node
run cluster init test
restart 'after a restore'

stop_node n1
"$bin/droverd" leave -s "$work/n1/state" >"$work/out" 2>&1 ||
    fail "leave: $(cat "$work/out")"
start_node
restart 'after leaving the cluster'
