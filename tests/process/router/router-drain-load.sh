#!/bin/bash
# Drain one of three nodes under load.  It completes its running requests and
# gets no new ones, and no request is cut off or lost.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
three_routers

all_are_given() {
	answers $((port_base + 5)) -n 12 -c 12 -k 10 -g 20 &&
	    has_seen b001 1 && has_seen b002 1 && has_seen b003 1
}
await "n1 routes requests to all three nodes" all_are_given

drain_state() {
	has n1 nodes ".nodes[] | select(.name == \"$1\") | .drain == \"$2\""
}

# Send requests that take over a second, to n1 and to the node being drained.
start_load first -i 10000 -r 8 -k 60 -g 20 $((port_base + 5))
start_load second -i 50000 -r 3 -k 60 -g 20 $((port_base + 6))
await_load b001 b002 b003
ctl n3 drain n2 -r 'new kernel' --wait -y >"$work/drain.out" 2>&1 ||
    fail "drain failed: $(cat "$work/drain.out")"
await "n1 to show n2 as drained" drain_state n2 drained
before=$(seen b002)
await_requests 30
[ "$(seen b002)" -le "$before" ] || fail "the drained n2 received requests"
ctl n1 undrain n2 >/dev/null || fail "undrain failed"
# If its last response was slow, the backend may get no requests for 30 s.
await "requests at b002 again" has_seen b002 $((before + 3))
for name in first second; do
	stop_load $name
	cat "$work/$name.json"
	expect $name '.answered == .asked and .asked > 0'
done
cat "$work/first.asked" "$work/second.asked" >"$work/all.asked"
check_once all
