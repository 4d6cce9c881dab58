#!/bin/bash
# Backends fail one after another, each in a different way, under a constant
# request rate.  Each request gets exactly one complete response or an error.
#
# The mocks log each request, so a busy disk would make all of them hang at once.
TMPDIR=/dev/shm
export TMPDIR
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

manners='fail busy limit garbage early broken hang slow load leak crash'
# The timeout is long enough for a healthy backend that stalls.
# This test is about failover, so the queue time is one that lets a request wait
# 30 s before it can be refused early.
launch_router 13 'silence_time: 4s' 'queue_time: 10m'
# Under ThreadSanitizer, the full rate can need more CPU time than the router
# gets beside other tests.  Slower tokens keep the concurrency the same, so that
# every backend still gets requests.
rate=100
[ "${DROVER_SANITIZE:-}" != thread ] || rate=30
# Run for a minute, and continue until every backend has failed.
loads() {
	local round=0 seconds=62
	until [ $round -gt 0 ] && [ -e "$work/enough" ]; do
		round=$((round + 1))
		load round$round -i $((round * 10000)) -r $rate -t $seconds \
		    -k 5 -g $((1000 / rate)) -T 60 $router_port
		seconds=10
	done
}
loads &
under=$!
started="$started $under"

# Once a canary has failed too, the router rightly sends no further requests.
is_exercised() {
	has_had "$1" 3 || { has_had "$1" 1 &&
	    grep -q "fault.opened .* on [^ ]*/$1[ :]" "$work/droverd.log"; }
}

# Otherwise, the first canary could exclude b001 before its first request.
await_load b001
# A backend that was slow or silent for 2 s, on purpose or because the machine
# is busy, may get no requests for 30 s.
i=0
for manner in $manners; do
	i=$((i + 1))
	name=$(printf b%03d $i)
	behave $((port_base + i)) "$manner"
	case $manner in
	crash)	;;
	# The router soon avoids a backend that hangs or is slow.
	hang | slow) await "a request at $name" has_had "$name" 1 ;;
	*)	await "requests at $name" is_exercised "$name" ;;
	esac
done
# Count the streams that the crash interrupted; a stall makes them pile up.
crashed=$(awk '$2 == "began" { count++ }
    $2 == "ended" { count-- }
    END { print (count > 10 ? count : 10) }' "$work/$name.seen")
mock "$name" $((port_base + i)) -s 64
touch "$work/enough"
wait $under || fail "the load generator exited with $?"

cat "$work"/round*.asked >"$work/chaos.asked"
jq -sc 'reduce (.[] | to_entries[] | select(.key | test("rate|p[59]") | not))
    as $one ({}; .[$one.key] += $one.value)' "$work"/round*.json \
    >"$work/chaos.json"
cat "$work/chaos.json"
DROVER_RUNTIME_DIRECTORY=$work/run "$bin/droverctl" route mock >"$work/route.log"
check_once chaos
broke=$(cat "$work"/*.seen | grep -c ' broke ')
expect chaos '.asked > 1000'
expect chaos '.twice + .wrong + .less + .mute + .stray == 0'
expect chaos '.lost + .silent + .unreached == 0'
# Only responses that had started when their backend failed may be cut off.
expect chaos ".broken + .cut <= $broke + $crashed"
expect chaos '.answered > 0.9 * .asked'
