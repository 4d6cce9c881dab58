#!/bin/bash
# A router with 5% of a core serves every client that waits.  Under a flood from
# clients that give up, it refuses the excess, keeps serving, reports its own
# shortage and blames no backend.  The test has no time scale, because a fault's
# dwell time must exceed the real time in which the router notices its shortage.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

groups=/sys/fs/cgroup
[ ! -d "$groups/cpu" ] || groups=$groups/cpu
group=$groups/drover-test-overload
mkdir -p "$group" 2>/dev/null || skip "cannot create a control group"

open_faults() {
	"$bin/droverstat" -d "$work/run" -j -t fault >"$work/faults" &&
	    jq -r '.tables.fault[] | select(.state != "suspected") |
	    "\(.class) \(.target) \(.device)"' "$work/faults"
}

is_reported() {
	output_has 'requests.failing .* router/cpu' open_faults
}

# Succeed if at least half of the next requests at the backends are served.
serves_in_time() {
	local before
	before=$(wc -l <"$work/flood.asked")
	await_requests 600
	tail -n "+$before" "$work/flood.asked" |
	    awk '$2 == "answered" { count++ } END { exit count < 300 }'
}

launch_router 3
if [ -e "$group/cpu.max" ]; then
	echo 1000 20000 >"$group/cpu.max"
else
	echo 20000 >"$group/cpu.cfs_period_us" &&
	    echo 1000 >"$group/cpu.cfs_quota_us"
fi || skip "cannot set a CPU quota"
router_pid >"$group/cgroup.procs" || fail "cannot limit the router"

load patient -c 200 -n 2000 -g 5 -T 120 "$router_port"
expect patient '.answered == 2000'

start_load flood -i 10000 -r 1200 -g 5 -T 3 -L "$router_port"
# The flood outlasts the minute after which a queue counts as saturation.
flood_end=$((SECONDS + 75))
await_within 120 "the shortage to be reported" is_reported
await_within 120 "the router to serve again" serves_in_time
while [ $SECONDS -lt $flood_end ]; do
	await_requests 100
done
stop_load flood
output_lacks -E '/b00|mock' open_faults ||
    fail "a backend or the model is blamed"

router_pid >"$groups/cgroup.procs"
rmdir "$group"
await "all requests to be served" answers "$router_port" -c 200 -n 2000
