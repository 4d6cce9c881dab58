#!/bin/bash
# Measure a leader's CPU time and memory with many non-member nodes, which
# another process simulates, and the time until killed nodes are marked down.
# The goal is a quarter of a CPU for 2000 nodes.
#
# Usage: nodes.sh [--smoke].  The programs are taken from PATH.
set -eu
count=2000
seconds=30
vanish=20
[ "${1:-}" != --smoke ] || { count=20 seconds=1 vanish=2; }
command -v jq >/dev/null || { echo "SKIP: no jq"; exit 77; }
directory=$(mktemp -d "${XDG_RUNTIME_DIR:-/dev/shm}/nodes.XXXXXX")
droverd=
nodes=
trap 'kill $nodes $droverd 2>/dev/null; wait 2>/dev/null
    rm -rf "$directory"' EXIT
ulimit -n "$(ulimit -H -n)"

cat >"$directory/drover.conf" <<-END
	node:
	  name: n1
	  address: 127.0.0.1
	cluster:
	  listen: "127.0.0.1:$((20000 + $$ % 10000))"
	  standbys: 0
	  voters: 1
	backend:
	  discover: false
END
droverd -r "$directory/run" -s "$directory/state" \
    -f "$directory/drover.conf" 2>"$directory/log" &
droverd=$!

await() {
	local tries=1200
	until "$@" >/dev/null 2>&1; do
		tries=$((tries - 1))
		if [ "$tries" -eq 0 ] || ! kill -0 "$droverd"; then
			echo "never came: $*" >&2
			cat "$directory"/nodes >&2 || true
			tail -n 20 "$directory/log" >&2
			exit 1
		fi
		sleep 0.1
	done
}
ctl() {
	droverctl -d "$directory/run" "$@"
}
begins() {
	ctl cluster init bench
}
process() {
	pgrep -P "$droverd" -x "drover-$1"
}
ticks() {
	local stat
	stat=$(cat "/proc/$(process "$1")/stat")
	set -- ${stat##*) }
	echo $((${12} + ${13}))
}
# count_nodes STATE
count_nodes() {
	droverstat -d "$directory/run" -t node -j |
	    jq --arg state "$1" \
	    '[.tables.node[] | select(.state == $state)] | length'
}
down() {
	[ "$(count_nodes down)" -ge "$1" ]
}

await begins
await ctl cluster token
token=$(ctl cluster token --uses $((count + vanish)) --expires 1h \
    2>/dev/null | grep -o 'drover1.*')
mkdir "$directory/plain"
program=${DROVER_BUILD:-build/test}/bench/bench-nodes
# start COUNT NAME: start a process with COUNT nodes and set $last.
start() {
	"$program" "$token" "$directory/plain" "$1" >"$directory/$2" 2>&1 &
	last=$!
	nodes="$nodes $last"
	await grep -q up "$directory/$2"
}
start "$count" nodes
start "$vanish" vanish
vanishing=$last
all_known() {
	[ "$(count_nodes up)" -gt $((count + vanish)) ]
}
await all_known
before=$(ticks core)
router_before=$(ticks router)
begin=$(date +%s%N)
sleep "$seconds"	# the measurement period
ended=$(date +%s%N)
after=$(ticks core)
router_after=$(ticks router)
false_verdicts=$(count_nodes down)
killed=$(date +%s%N)
kill -KILL "$vanishing"
await down $((false_verdicts + vanish))
found=$(date +%s%N)
memory=$(awk '/^Pss:/ { print $2 }' "/proc/$(process core)/smaps_rollup")
# share TICKS: print the fraction of one CPU.
share() {
	awk -v t="$1" -v n=$((ended - begin)) -v h="$(getconf CLK_TCK)" \
	    'BEGIN { print t / h / (n / 1e9) }'
}
share=$(share $((after - before)))
router_share=$(share $((router_after - router_before)))

line() {
	printf '{"name":"%s","value":%s,"unit":"%s","peer":%s,"ratio":%s}\n' "$@"
}
line "CPU of a leader with $count plain nodes" "$share" cpus 1 "$share"
line "CPU of its router" "$router_share" cpus 1 "$router_share"
line "its memory" "$memory" KiB null null
line "nodes wrongly held to be down" "$false_verdicts" nodes null null
line "until $vanish that vanished are down" \
    $(((found - killed) / 1000000)) ms 5000 \
    "$(awk -v f=$((found - killed)) 'BEGIN { print f / 5e9 }')"
