#!/bin/bash
# Run fifteen nodes and kill seven at once, including the leader.  The others
# keep working and report the state of every node correctly.  Also prints the
# memory and CPU use per node.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

slow='  election_timeout: 2s'
found_cluster "$slow"
all=n1
for number in $(seq 2 15); do
	join_node "n$number" "$slow"
	all="$all n$number"
done
await_within 180 "there are three voters" members n1 voter 3
await_within 180 "there are two standbys" members n1 standby 2
# Use members only.  On a non-member, the same user has read-only access.
with_log() {
	ask n1 cluster/status | jq -r '[.members[] |
	    select(.kind == "voter" or .kind == "standby") | .name] | join(" ")'
}
nodes=$(with_log)
start_client a
start_client b
nodes=$all
acts_go_on

# cost: print the mean and maximum RSS of the cores in KiB, their total CPU
# ticks, and their number.
cost() {
	local node core
	for node in $nodes; do
		core=$(pgrep -P "$(pid_of_node "$node")" -x drover-core)
		awk '/^VmRSS/ { print $2 }' "/proc/$core/status"
		awk '{ print $14 + $15 }' "/proc/$core/stat"
	done | paste - - | awk '{ kib += $1; ticks += $2; n++
		if ($1 > most) most = $1 }
		END { print int(kib / n), most, ticks, n }'
}
read -r mean most before_ticks count <<<"$(cost)"
begin=$SECONDS
acts_go_on
sleep 10	# the measurement period
read -r mean most ticks count <<<"$(cost)"
echo "$count cores: memory $mean KiB, at most $most;" \
    "CPU $(((ticks - before_ticks) * 1000 / (SECONDS - begin) / \
    $(getconf CLK_TCK) / count)) thousandths each, with acts"

# Kill only the leader and non-members, so that a quorum remains.
await_leader n1
former=$leading
kinds=$(ask n1 cluster/status)
of_kind() {
	jq -r ".members[] | select(.kind == \"$1\") | .name" <<<"$kinds"
}
members=$(printf '%s\n%s\n' "$(of_kind voter)" "$(of_kind standby)")
plain=$(tr ' ' '\n' <<<"$all" | grep -vxF "$members" | head -n 6)
dead=$(printf '%s\n%s\n' "$former" "$plain" | xargs)
nodes=$(tr ' ' '\n' <<<"$all" | grep -vxF "$(tr ' ' '\n' <<<"$dead")" | xargs)
[ "$(wc -w <<<"$dead")" -eq 7 ] ||
    fail "expected seven nodes to be stopped: $dead"
for node in $dead; do
	kill_node "$node"
done
acts_go_on 90

# verdicts NODE: succeed if NODE sees the killed nodes down and all others up.
verdicts() {
	local wanted
	wanted=$(for node in $all; do
		case " $dead " in
		*" $node "*)	echo "$node down" ;;
		*)		echo "$node up" ;;
		esac
	done | sort)
	[ "$(ask "$1" nodes | jq -r '.nodes[] | "\(.name) \(.state)"' |
	    sort)" = "$wanted" ]
}
for node in $nodes; do
	await_within 90 "$node marks the stopped nodes down" verdicts "$node"
done
for node in $dead; do
	run_node "$node"
done
dead=
for node in $all; do
	await_within 120 "$node sees all nodes again" verdicts "$node"
done
stop_clients
# Check the nodes that are members now.
nodes=$(with_log)
ask_again "$work/acked"
check_members $nodes
