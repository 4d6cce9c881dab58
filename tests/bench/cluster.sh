#!/bin/bash
# Compare three droverd nodes with three etcd members on the same disk.
# Measures sequential and 64 concurrent commands, the outage after the leader is
# killed (with 0.5 s election timeouts), and the outage after drover's leader
# stops cleanly.  Each result is from the round with the median ratio.
#
# Usage: cluster.sh [--smoke].  The programs are taken from PATH.
set -u
for needed in jq etcd; do
	command -v $needed >/dev/null || { echo "SKIP: no $needed"; exit 77; }
done
source=$(cd "$(dirname "$0")/../.." && pwd)
set -- "$(dirname "$(command -v droverd)")" "${1:-}"
. "$source/tests/process/lib/library.sh"
. "$tests/lib/cluster-library.sh"
program=${DROVER_BUILD:-$source/build/test}/bench/bench-door
rounds=9
[ "${2:-}" != --smoke ] || rounds=1

# Use droverd's default interval and log level, not those of the tests.
eval "as_tests_$(declare -f configure)"
configure() {
	as_tests_configure "$@"
	sed -i 's/interval: 200ms/interval: 1s/; s/level: debug/level: info/' \
	    "$work/$1/drover.conf"
}

line() {
	printf '{"name":"%s","value":%s,"unit":"ms","peer":%s,"ratio":%s}\n' \
	    "$@"
}
# ms_until CHECK COMMAND...: print the time from the start of COMMAND until
# CHECK succeeds.
ms_until() {
	local begin check=$1
	shift
	begin=$(date +%s%N)
	"$@"
	until $check; do :; done
	echo $((($(date +%s%N) - begin) / 1000000))
}
# Neither client waits for a request that was forwarded to a dead leader.
patience=0.1

acts() {
	ask "$asked" notes --max-time $patience -X POST \
	    -H 'Content-Type: application/json' \
	    -d '{"object":"n3","text":"bench"}' 2>/dev/null |
	    grep -q '"number":1000'
}
all_follow() {
	has "$asked" cluster/status '[.members[] |
	    select(.role == "leader" or .role == "follows")] | length == 3' &&
	    acts
}
# Set $leading to the leader and $asked to another node.
find_leading() {
	await "all three are there" all_follow
	await_leader "$asked"
	asked=n3
	[ "$leading" != n3 ] || asked=n2
}
# lose_leader SIGNAL: signal the leader, and set $ms to the length of the
# outage.
lose_leader() {
	local pid family=
	find_leading
	pid=$(pid_of_node "$leading")
	[ "$1" = TERM ] || family=$(cat "/proc/$pid/task/$pid/children")
	# shellcheck disable=SC2086
	ms=$(ms_until acts kill "-$1" "$pid" $family)
	wait "$pid" || true
	run_node "$leading"
	await "$leading is back" has "$leading" cluster/status \
	    '.state.nodes == 3'
}

# etcd_url MEMBER [3]: print the client URL or, with 3, the peer URL.
etcd_url() {
	echo "http://127.0.0.1:$((port_base + 4 + $1 + ${2:-0}))"
}
run_etcd() {
	etcd --name "e$1" --data-dir "$work/e$1" --election-timeout 500 \
	    --heartbeat-interval 50 --listen-client-urls "$(etcd_url "$1")" \
	    --advertise-client-urls "$(etcd_url "$1")" \
	    --listen-peer-urls "$(etcd_url "$1" 3)" \
	    --initial-advertise-peer-urls "$(etcd_url "$1" 3)" \
	    --initial-cluster \
	    "e1=$(etcd_url 1 3),e2=$(etcd_url 2 3),e3=$(etcd_url 3 3)" \
	    >>"$work/e$1.log" 2>&1 &
	etcds[$1]=$!
	started="$started $!"
}
puts() {
	curl -s --max-time $patience -d '{"key":"YQ==","value":"YQ=="}' \
	    "$(etcd_url "$member")/v3/kv/put" | grep -q revision
}
etcd_leads() {
	curl -s -d '{}' "$(etcd_url "$1")/v3/maintenance/status" |
	    jq -e '.leader == .header.member_id' >/dev/null
}
lose_etcd_leader() {
	local dead
	for member in 1 2 3; do
		await "etcd $member takes a value" puts
	done
	for dead in 1 2 3; do
		! etcd_leads $dead || break
	done
	member=$((dead % 3 + 1))
	ms=$(ms_until puts kill -KILL "${etcds[dead]}")
	wait "${etcds[dead]}" || true
	run_etcd "$dead"
}

three_voters '  election_timeout: 500ms' 2>/dev/null
asked=n3
find_leading
[ "${2:-}" = --smoke ] || "$program" --cluster "$work/$leading/run"
lose_leader TERM
line cluster_leader_ends "$ms" null null
for member in 1 2 3; do
	run_etcd $member
done
for _ in $(seq $rounds); do
	lose_leader KILL
	ours=$ms
	lose_etcd_leader
	awk -v a="$ours" -v b="$ms" 'BEGIN { printf "%d %d %.2f\n", a, b, a / b }'
done >"$work/rounds" 2>"$work/rounds.log"
# shellcheck disable=SC2046
line cluster_leader_killed_etcd $(sort -k 3 -n "$work/rounds" |
    sed -n "$((rounds / 2 + 1))p")
