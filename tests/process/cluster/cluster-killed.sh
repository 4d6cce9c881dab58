#!/bin/bash
# Nodes of a cluster are killed again and again, the leader, its core, all of
# them at once, while acts come in by way of each: what was acknowledged
# stands once, and every node has the same in the end.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

three_voters
start_client a
start_client b
start_client c

# Who it is, as most of them say, is in $leads then.
one_leads() {
	leads=$(for node in $nodes; do leader "$node"; done |
	    sort | uniq -c | sort -rn | awk 'NF == 2 { print $2; exit }')
	[ -n "$leads" ]
}
other_than() {
	tr ' ' '\n' <<<"$nodes" | grep -vx "$1" | shuf -n 1
}
# Who leads, or another node than that.
pick() {
	local leads
	await 60 "somebody leads" one_leads
	if [ "$1" = leader ]; then
		echo "$leads"
	else
		other_than "$leads"
	fi
}

for what in leader core-of-leader other core-of-other all leader two \
    cores leader; do
	acts_go_on 90
	case $what in
	leader|other)
		node=$(pick $what)
		kill_node "$node"
		# The other two go on without it.
		acts_go_on 60
		run_node "$node" ;;
	core-of-*)
		kill_core "$(pick "${what#core-of-}")" ;;
	two)
		first=$(pick leader)
		second=$(other_than "$first")
		kill_node "$first"
		kill_node "$second"
		run_node "$second"
		run_node "$first" ;;
	all)
		for node in $nodes; do
			kill_node "$node"
		done
		for node in $nodes; do
			run_node "$node"
		done ;;
	cores)
		for node in $nodes; do
			kill_core "$node"
		done ;;
	esac
done
acts_go_on 90
stop_clients
# n1 is asked, and acts go on without it: it may be the one that just began.
await 60 "n1 reaches who leads" has n1 policies '.reply.number == 1000'
# shellcheck disable=SC2034 # of act, in the library
patience=30
ask_again "$work/acked"
check_members $nodes
for node in $nodes; do
	ls "$work/$node"/state/*.damaged* "$work/$node"/state/cluster/*damaged* \
	    "$work/$node"/state/*.former* 2>/dev/null &&
	    fail "$node has set something aside"
done
echo "$(wc -l <"$work/acked") acts acknowledged"
