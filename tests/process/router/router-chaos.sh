#!/bin/bash
# Backends go wrong one after the other, each in its own way, while requests
# keep coming at their pace: each is answered whole, or with an error, once.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

manners='fail busy limit garbage early broken hang slow load leak crash'
# Long enough that a stalled, healthy backend is not timed out.
launch_router 13 'silence_time: 4s'
# For a minute, and on until each has gone wrong.
loads() {
	local round=0 seconds=62
	until [ $round -gt 0 ] && [ -e "$work/enough" ]; do
		round=$((round + 1))
		load round$round -i $((round * 10000)) -r 100 -t $seconds \
		    -k 5 -g 10 -T 60 $router_port
		seconds=10
	done
}
loads &
under=$!
started="$started $under"

# One that was slow or sent no byte for 2 s, by its manner or as the machine is
# busy, may be given nothing for 30 s.
i=0
for manner in $manners; do
	i=$((i + 1))
	name=$(printf b%03d $i)
	behave $((port_base + i)) "$manner"
	case $manner in
	crash)	;;
	# One that hangs or is slow is soon given nothing more.
	hang | slow) await 50 "a request at $name" has_had "$name" 1 ;;
	*)	await 50 "requests at $name" has_had "$name" 3 ;;
	esac
done
# Count the streams that the crash interrupted; a stall makes them pile up.
crashed=$(awk '$2 == "began" { count++ }
    $2 == "ended" { count-- }
    END { print (count > 10 ? count : 10) }' "$work/$name.seen")
mock "$name" $((port_base + i)) -s 64
touch "$work/enough"
wait $under || fail "the load ended with $?"

cat "$work"/round*.asked >"$work/chaos.asked"
jq -sc 'reduce (.[] | to_entries[] | select(.key | test("rate|p[59]") | not))
    as $one ({}; .[$one.key] += $one.value)' "$work"/round*.json \
    >"$work/chaos.json"
cat "$work/chaos.json"
check_once chaos
broke=$(cat "$work"/*.seen | grep -c ' broke ')
expect chaos '.asked > 1000'
expect chaos '.twice + .wrong + .less + .mute + .stray == 0'
expect chaos '.lost + .silent + .unreached == 0'
# What had begun when its backend ended is all that may be cut.
expect chaos ".broken + .cut <= $broke + $crashed"
expect chaos '.answered > 0.9 * .asked'
