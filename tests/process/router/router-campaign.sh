#!/bin/bash
# A long randomized test of three nodes under load, including clients that read
# slowly or disconnect.  Backends fail, crash and recover, cores and routers are
# killed, and nodes are drained.  DROVER_CAMPAIGN_SECONDS sets the duration,
# DROVER_CAMPAIGN_ACTS the possible events and DROVER_CAMPAIGN_SEED the random
# seed.  An odd seed enables hedging.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
allow_crash KILL core router

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
seconds=${DROVER_CAMPAIGN_SECONDS:-600}
seed=${DROVER_CAMPAIGN_SEED:-$RANDOM}
check=check_once
router_lines='  silence_time: 2s'
if [ $((seed % 2)) = 1 ]; then
	check=check_hedged
	router_lines="$router_lines
  hedging: true"
fi
acts=${DROVER_CAMPAIGN_ACTS:-fail busy limit garbage early broken hang slow load
    leak crash core router drain}
echo "seed $seed, $seconds s"

three_routers
await "n1 responds" answers $((port_base + 5))
await "n2 responds" answers $((port_base + 6))
await "n3 responds" answers $((port_base + 7))

under=
for i in 1 2 3; do
	port=$((port_base + 4 + i))
	load n$i -i $((i * 1000000)) -r 10 -t "$seconds" -k 20 -g 20 -T 30 \
	    $port &
	under="$under $!"
	load reader$i -i $((i * 1000000 + 300000)) -c 1 -t "$seconds" \
	    -k 250 -g 20 -b 4000 -T 30 $port &
	under="$under $!"
	load leaver$i -i $((i * 1000000 + 600000)) -r 1 -t "$seconds" \
	    -k 20 -g 20 -T 0.3 -L $port &
	under="$under $!"
done
started="$started $under"

# pick VARIABLE WORD...: assign a random word.  A subshell would lose the seed.
pick() {
	local variable=$1
	shift $((1 + RANDOM % ($# - 1)))
	printf -v "$variable" %s "$1"
}
# kill_process NODE NAME: kill a child of droverd, which restarts it.
kill_process() {
	local pid
	pid=$(pgrep -P "$(pid_of_node "$1")" -x "$2" | head -n 1)
	[ -z "$pid" ] || kill -KILL "$pid" 2>/dev/null || true
}

RANDOM=$seed
kills=0
end=$((SECONDS + seconds - 10))
while [ "$SECONDS" -lt "$end" ]; do
	pick i 1 2 3
	# shellcheck disable=SC2086
	pick act $acts
	echo "$(cut -d' ' -f1 /proc/uptime) $act at n$i" >>"$work/acts"
	case $act in
	core)	kill_process n$i drover-core ;;
	router)	kill_process n$i drover-router
		kills=$((kills + 1)) ;;
	drain)	ctl n$i drain n$i -r campaign -y >/dev/null 2>&1 || true
		sleep 2
		ctl n$i undrain n$i >/dev/null 2>&1 || true ;;
	crash)	behave "$(backend_port "$i")" crash
		kills=$((kills + 1))
		sleep 2
		mock b00$i "$(backend_port "$i")" -s 64 ;;
	*)	behave "$(backend_port "$i")" "$act"
		sleep 2
		behave "$(backend_port "$i")" good ;;
	esac
	sleep $((RANDOM % 3))
done
for pid in $under; do
	wait "$pid" || fail "the load generator failed"
done

# Merge the failures and the injected events into one timeline.
awk '$2 != "answered" && $2 != "refused" {
	count[sprintf("%d %s %d at n%d", $7 / 1e6, $2, $3, $1 / 1e6)]++
} END { for (what in count) print what, count[what] }' "$work"/n?.asked |
    cat - "$work/acts" | sort -n >"$work/story.log"
# Collect the access log entries of requests with unexpected outcomes.
awk '$2 != "answered" && $2 != "refused" && $2 != "cut" && $2 != "lost" {
	print "\"load-" $1 "\"" }' "$work"/n?.asked | head -n 20 >"$work/odd"
cat "$work"/n?/state/access.log | grep -F -f "$work/odd" >"$work/odd.log" ||
    true
cat "$work"/n?.json "$work"/reader?.json "$work"/leaver?.json
broke=$(cat "$work"/*.seen | grep -c ' broke ' || true)
for i in 1 2 3; do
	$check n$i
	expect n$i '.twice + .wrong + .less + .mute + .stray + .silent == 0'
	expect n$i '.unreached == 0'
	# A killed process loses its requests in flight.
	expect n$i ".lost + .cut + .broken <= $broke + 30 * $kills"
	expect n$i '.answered > 0.8 * .asked'
	expect reader$i '.twice + .wrong + .less + .mute + .stray == 0'
	expect reader$i '.answered + .lost + .cut + .broken > 0.8 * .asked'
	expect leaver$i '.twice + .wrong + .less + .mute + .stray == 0'
done
