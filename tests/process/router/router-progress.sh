#!/bin/bash
# A backend streams in a format in which the router recognizes no token.  Its
# concurrency limit still grows, and it is not reported as stuck.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

launch_router 1 'queue_time: 10m'
behave $((port_base + 1)) novel
before=$(seen b001)

# Each stream would last ten minutes.  The limit starts at 4.
for i in 1 2 3 4 5; do
	start "stream$i" curl -sSN "127.0.0.1:$router_port/api/generate" \
	    -d "{\"model\": \"mock\", \"prompt\": \"load $i 6000 100\"}"
done
await_within 120 "the limit to admit a fifth stream" \
    has_seen b001 $((before + 5))

# 400 events take at least 40 s, and a stream without progress is reported
# after 25 s.
has_events() {
	[ "$(wc -l <"$work/stream1.log")" -ge "$1" ]
}
await_within 200 "400 events" has_events 400
no_match -q '"response"' "$work/stream1.log" || fail "the format is a known one"
"$bin/droverctl" -d "$work/run" -j faults >"$work/faults.log"
jq -e 'all(.faults[]; .class != "backend.stuck" and
    .class != "backend.prefill")' "$work/faults.log" >/dev/null ||
    fail "a fault was raised for a backend that is streaming"
