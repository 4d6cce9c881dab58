#!/bin/bash
# After all members are lost, the cluster is restored from a backup on one node,
# with a new CA, and the other nodes rejoin.  The commands in drover-backup(7)
# must work in sequence without waiting between them.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

three_voters
await_keys 3
ctl n1 hold cluster --for 1h -r "is kept" >"$work/hold.out" ||
    fail "cannot create a hold"
ctl n1 backup "$work/test.db" >"$work/backup.out" || fail "backup failed"

# Stop droverd on all members, and let n1 leave the cluster.
for node in $nodes; do
	stop_node "$node"
done
"$bin/droverd" leave -s "$work/n1/state" >"$work/leave.out" 2>&1 ||
    fail "n1 cannot leave: $(cat "$work/leave.out")"

# Restore the backup, start droverd, and initialize the cluster again.
ctl n1 restore "$work/test.db" --state-directory "$work/n1/state" --yes \
    >"$work/restore.out" 2>&1 ||
    fail "restore failed: $(cat "$work/restore.out")"
run_node n1
await "droverd has started" has n1 health .reply
got=0
ctl n1 cluster token >"$work/token.out" 2>&1 || got=$?
[ "$got" -eq 3 ] && grep -q '3028 NO_CLUSTER' "$work/token.out" ||
    fail "cluster token exited with status $got: $(cat "$work/token.out")"
ctl n1 cluster init other >"$work/other.out" 2>&1 &&
    fail "cluster init accepted another name"
ctl n1 cluster init test >"$work/init.out" 2>&1 ||
    fail "cluster init failed after the restore: $(cat "$work/init.out")"

# Let each of the other nodes leave and join.
for node in n2 n3; do
	token=$(invite n1)
	[ -n "$token" ] ||
	    fail "no token was printed: $(cat "$work/invite.err")"
	"$bin/droverd" leave -s "$work/$node/state" >"$work/leave.out" 2>&1 ||
	    fail "$node cannot leave: $(cat "$work/leave.out")"
	join "$node" "$token" ||
	    fail "$node cannot join: $(cat "$work/join.out")"
	run_node "$node"
done
for node in $nodes; do
	await "$node sees three voters" members "$node" voter 3
	await "$node has the hold" has "$node" holds '.holds | length == 1'
done
# The leader must not apply a node's old liveness state after it has rejoined.
has n1 'audit?limit=1000' '[.audit[] | select(.object == "node/n3")] |
    (map(select(.verb == "node.join"))[0].id) as $joined |
    all(.[]; .id < $joined or .verb != "node.state" or .new != "down")' ||
    fail "a node was marked down after it had joined"
