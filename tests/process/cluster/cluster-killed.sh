#!/bin/bash
# Repeatedly kill nodes and cores, including the leader and all nodes at once,
# while clients send commands through every node.  Each acknowledged command
# must be applied once, and all nodes must end with the same state.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

three_voters
start_client a
start_client b
start_client c

# Set $leads to the leader that most nodes report.
one_leads() {
	leads=$(for node in $nodes; do leader "$node"; done |
	    sort | uniq -c | sort -rn | awk 'NF == 2 { print $2; exit }')
	[ -n "$leads" ]
}
other_than() {
	tr ' ' '\n' <<<"$nodes" | grep -vx "$1" | shuf -n 1
}
# Print the leader if $1 is "leader", and another node otherwise.
pick() {
	local leads
	await "there is a leader" one_leads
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
		# The other two nodes keep working.
		acts_go_on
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
# ask_again uses n1, which may have just started, so wait for it.
await "n1 reaches the leader" has n1 policies '.reply.number == 1000'
# shellcheck disable=SC2034 # for act in cluster-library.sh
patience=30
ask_again "$work/acked"
check_members $nodes
for node in $nodes; do
	ls "$work/$node"/state/*.damaged* "$work/$node"/state/cluster/*damaged* \
	    "$work/$node"/state/*.former* 2>/dev/null &&
	    fail "$node set a state file aside"
done
echo "$(wc -l <"$work/acked") acts acknowledged"
