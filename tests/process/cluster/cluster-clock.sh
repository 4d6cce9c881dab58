#!/bin/bash
# The wall clocks of the leader and a follower jump by an hour.  Commands still
# succeed, no node is marked down, and cluster time does not jump.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

find_faketime
# libfaketime also tries to read the offset in the confined router.
# shellcheck disable=SC2034 # for library.sh
calls_expected="access to $work/n[1-4][.]offset\$"
# Preload libfaketime only after the nodes have settled, because it can hang in
# a process that restarts.
place_of() {
	[ ! -e "$work/settled" ] || echo env "LD_PRELOAD=$preload" FAKETIME_NO_CACHE=1 \
	    "FAKETIME_TIMESTAMP_FILE=$work/$1.offset" DONT_FAKE_MONOTONIC=1
}
nodes='n1 n2 n3'
for node in $nodes; do
	echo +0 >"$work/$node.offset"
done

# The timeout is far below a jump, but above any stall on a busy machine.
three_voters '  election_timeout: 10s'
touch "$work/settled"
for node in $nodes; do
	stop_node "$node"
	run_node "$node"
	await "$node is back" has "$node" cluster/status '.members |
	    map(select(.role == "leader" or .role == "follows")) | length == 3'
done
start_client a
start_client b
acts_go_on
await_leader n2
follower=$(tr ' ' '\n' <<<"$nodes" | grep -vx "$leading" | head -n 1)
# Ignore earlier events: a node that restarted slowly was rightly marked down.
declare -A since
for node in $nodes; do
	since[$node]=$(ask "$node" 'events?limit=1000' | jq .next)
done

cluster_ms() {
	ask n2 cluster/status | jq .state.cluster_ms
}
# moved_from MS: set $now to the cluster time, and succeed if it differs from
# MS.  Commands are acknowledged before n2 has applied them.
moved_from() {
	now=$(cluster_ms)
	[ "$now" -ne "$1" ]
}
# set_offset NODE SECONDS: replace the file atomically, because it can be read
# at any time.
set_offset() {
	echo "$2" >"$work/offset"
	mv "$work/offset" "$work/$1.offset"
}
jumps() {
	grep -c 'clock.jump' "$work/$1.log" || true
}
more_jumps() {
	[ "$(jumps "$1")" -gt "$2" ]
}
uptime_ms() {
	local seconds
	read -r seconds _ </proc/uptime
	echo $((10#${seconds/./} * 10))
}
last_acked_index() {
	cut -d' ' -f2 "$work"/?.acked | sort -n | tail -n 1
}
# clock NODE SECONDS
clock() {
	local was now told begin elapsed
	# Cluster time is that of the last log entry, so commit a fresh one.
	begin=$(uptime_ms)
	acts_go_on
	await "n2 has a fresh entry" has n2 cluster/status \
	    ".state.applied_index >= $(last_acked_index)"
	was=$(cluster_ms)
	told=$(jumps "$1")
	set_offset "$1" "$2"
	await "$1 reports the clock jump" more_jumps "$1" "$told"
	acts_go_on
	await "cluster time advances" moved_from "$was"
	# Cluster time must not outrun real time, however long this step took.
	# The extra second allows for rounding.
	elapsed=$(($(uptime_ms) - begin))
	[ "$now" -gt "$was" ] && [ "$now" -le $((was + elapsed + 1000)) ] ||
	    fail "cluster time went from $was to $now ms in $elapsed ms"
}
clock "$leading" +3600
await "doctor to report the clock" output_has \
    "^warning: clocks: the clock of $leading differs .* +3[56].. s" \
    ctl "$follower" doctor --state-directory "$work/$follower/state"
ctl "$follower" doctor --state-directory "$work/$follower/state" \
    >"$work/doctor.log" || [ -s "$work/doctor.log" ] || fail "doctor is silent"
no_match 'ports\|permissions\|certificates' "$work/doctor.log" ||
    fail "doctor is mistaken"
clock "$follower" -3600
clock "$leading" -3600
clock "$follower" +0
clock "$leading" +0
acts_go_on
stop_clients
[ "$(leader n2)" = "$leading" ] || fail "$leading lost the leadership"
for node in $nodes; do
	has "$node" "events?since=${since[$node]}&limit=1000" '[.events[] |
	    select(.kind == "node.down" or .kind == "node.suspect")] == []' ||
	    fail \
	    "$node reported a node as down or suspect: $(ctl "$node" events)"
done
check_members $nodes

# A node that starts while the clocks are months ahead gets a certificate with
# that date.  It must still be trusted after the clocks are corrected.
#
# clocks SECONDS NODE...: set the clock offset of these nodes.
clocks() {
	local node offset=$1
	shift
	for node; do
		: >"$work/$node.log"
		set_offset "$node" "$offset"
	done
	for node; do
		await "$node reports the clock jump" grep -q 'clock.jump' \
		    "$work/$node.log"
	done
}
back() {
	run_node "$follower"
	await "$follower is back" has "$follower" cluster/status '.members |
	    map(select(.role == "leader" or .role == "follows")) | length == 3'
}
# shellcheck disable=SC2086
clocks +6500000 $nodes
stop_node "$follower"
back
await "$follower renews its certificate" grep -q \
    'has a new certificate' "$work/$follower.log"
stop_node "$follower"
echo +0 >"$work/$follower.offset"
# shellcheck disable=SC2046
clocks +0 $(tr ' ' '\n' <<<"$nodes" | grep -vx "$follower")
: >"$work/$follower.log"
back
await "$follower renews its certificate again" grep -q \
    'has a new certificate' "$work/$follower.log"
check_members $nodes

# A node whose clock is a year behind can still join.
echo -31536000 >"$work/n4.offset"
seat=--plain join_node n4
