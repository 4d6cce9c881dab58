#!/bin/bash
# One of two backends has stopped generating, and that is not detected yet.
# With router.hedging, the request is also sent to the other backend, so the
# client does not wait for the first.  Each request gets one response.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

# Use round-robin, or a backend that happened to be slower might get neither
# request.
launch_router 2 'hedging: true
routes:
  - model: mock
    policy: round-robin'
for name in b001 b002; do
	await "requests to reach $name" reaches $name 127.0.0.1:$router_port
done
# Hedging needs a latency baseline.  A hundred requests earn the maximum budget
# of two hedges, unless one of them is late and uses a hedge.
given() {
	echo $(($(seen b001) + $(seen b002)))
}
for _ in {1..20}; do
	before=$(given)
	load warm -c 2 -n 110 -t 60 -k 1 $router_port
	expect warm '.answered == 110'
	[ "$(given)" -gt $((before + 110)) ] || break
done

behave $((port_base + 1)) hang
load late -i 1000 -c 2 -n 2 -k 4 -g 20 -T 60 $router_port
expect late '.answered == 2'
is_hedged() {
	grep '"id":"load-100[01]"' "$work/state/access.log" |
	    grep '"why":"hedged because b001 on [^"]* was slow'
}
await 'the hedge to be logged' is_hedged
check_hedged late

# The request to the slow backend is cancelled.
await_within 30 'the first to be let go' \
    grep -q ' left 100[01] ' "$work/b001.seen"
