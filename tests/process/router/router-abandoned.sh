#!/bin/bash
# One of two backends hangs, and non-streaming clients give up on it.  The
# router ejects it, a canary leads to a fault, and it returns once it recovers.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

launch_router 2
read -r hung _ <<<"$started"

# shown TABLE FILTER: some row of the table matches.
shown() {
	"$bin/droverstat" -d "$work/run" -j -t "$1" |
	    jq -e "any(.tables.$1[]; $2)" >/dev/null
}

# generate SECONDS: send a non-streaming request with that timeout.  The prompt
# varies, because equal prompts go to the same backend.
generate() {
	curl -sSf --max-time "$1" "127.0.0.1:$router_port/api/generate" -d "{
	    \"model\": \"mock\", \"stream\": false,
	    \"prompt\": \"$SRANDOM load 1 1 0\"}"
}

served_by() {
	generate 60 | finds "\"$1-"
}

# The timeout grows, in case a stall has inflated the normal response time.
timeout=3
give_up_until_ejected() {
	! shown route '.backend == "b001" and .ejected == "yes"' || return 0
	generate $timeout || timeout=$((timeout + 1))
	return 1
}

await "a response from b001" served_by b001
await "a response from b002" served_by b002

behave $((port_base + 1)) hang
await_within 200 "b001 to be ejected" give_up_until_ejected
served_by b002 || fail "the healthy backend does not serve the next request"
await_within 120 "a fault" shown fault '(.target | endswith("/b001")) and
    .class == "backend.stuck"'
! shown fault '(.target | endswith("/b002")) and .class == "backend.stuck"' ||
    fail "the healthy backend is reported as stuck"

# The mock never responds to a request that it received while it hung.
kill -KILL "$hung"
wait "$hung" 2>/dev/null || true
mock b001 $((port_base + 1)) -s 64
await_within 200 "b001 to return" served_by b001
