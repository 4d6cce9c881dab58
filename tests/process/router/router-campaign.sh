#!/bin/bash
# A long night of three nodes: their backends go wrong, are killed and get
# well, cores and routers are killed, nodes are drained, all at random, and
# requests keep coming to each of them, some of clients that read slowly or
# leave in the middle of an answer.  DROVER_CAMPAIGN_SECONDS says how long,
# DROVER_CAMPAIGN_ACTS what may happen, DROVER_CAMPAIGN_SEED what does; with an
# odd one a second backend is asked where the first is late.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"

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
await 60 "n1 answers" answers $((port_base + 5))
await 60 "n2 answers" answers $((port_base + 6))
await 60 "n3 answers" answers $((port_base + 7))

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

pick() {
	shift $((RANDOM % $#))
	echo "$1"
}
# kill_process NODE NAME: the parent starts another.
kill_process() {
	local pid
	pid=$(pgrep -P "$(pid_of_node "$1")" -x "$2" | head -n 1)
	[ -z "$pid" ] || kill -KILL "$pid" 2>/dev/null || true
}

RANDOM=$seed
kills=0
end=$((SECONDS + seconds - 10))
while [ "$SECONDS" -lt "$end" ]; do
	i=$(pick 1 2 3)
	# shellcheck disable=SC2086
	act=$(pick $acts)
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
	wait "$pid" || fail "the load ended"
done

# When what went wrong, between the acts that it may have come from.
awk '$2 != "answered" && $2 != "refused" {
	count[sprintf("%d %s %d at n%d", $7 / 1e6, $2, $3, $1 / 1e6)]++
} END { for (what in count) print what, count[what] }' "$work"/n?.asked |
    cat - "$work/acts" | sort -n >"$work/story.log"
# What the routers know of those that should not be.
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
	# What is killed takes with it what it has.
	expect n$i ".lost + .cut + .broken <= $broke + 30 * $kills"
	expect n$i '.answered > 0.8 * .asked'
	expect reader$i '.twice + .wrong + .less + .mute + .stray == 0'
	expect reader$i '.answered + .lost + .cut + .broken > 0.8 * .asked'
	expect leaver$i '.twice + .wrong + .less + .mute + .stray == 0'
done
