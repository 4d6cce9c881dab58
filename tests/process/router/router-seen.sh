#!/bin/bash
# The console and droverctl show where a request was routed and why, and which
# backend is failing its requests and since when.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}
# screen NAME PATTERN: succeed if that screen matches.
screen() {
	COLUMNS=100 LINES=40 "$bin/drover" -d "$work/run" --once --wait 5 \
	    --screen "$1" >"$work/screen" && grep -q "$2" "$work/screen"
}
told() {
	local pattern=$1
	shift
	ctl "$@" >"$work/told" && grep -q "$pattern" "$work/told"
}

launch_router 2
model=$(ctl -j models | jq -r '.models[0].name')
curl -sS -H 'X-Request-Id: mine-1' "127.0.0.1:$router_port/api/generate" \
    -d "{\"model\": \"$model\", \"prompt\": \"on\"}" >/dev/null
await 'the request to be listed' told '^mine-1 .*done' requests
told 'mine-1  done, HTTP 200' trace mine-1 || fail 'the request has no trace'
grep -q 'backend   .*/b00[12], 1 tried' "$work/told" ||
    fail 'the trace names no backend'
head -n 1 "$work/told" | grep -qE '^(The request took|.* s went to)' ||
    fail 'the trace does not begin with the cause'
# Polling must not displace inference, in the router or in the core.
curl -sS "127.0.0.1:$router_port/api/ps?[1-300]" >/dev/null
# Another worker's earlier polls can displace this one, so it is repeated.
poll_is_listed() {
	curl -sS -H 'X-Request-Id: poll-1' "127.0.0.1:$router_port/api/ps"
	told '^poll-1 .*done' requests
}
await 'the last poll to be listed' poll_is_listed
screen requests 'mine-1' || fail 'the polls displaced the request'
screen requests 'done .*200' || fail 'the request is not on the screen'
await 'its backends on the screen' screen "model $model" '/b002  *[-0-9]'
ctl trace nothing >"$work/told" 2>&1 && fail 'an unknown request has a trace'
grep -q NO_REQUEST "$work/told" || fail 'wrong error for an unknown request'

behave $((port_base + 2)) fail
# The load continues, so that the breaker opens again after each trial.
start_load fails -c 4 -k 20 -g 2 "$router_port"
await 'the breaker' told 'b002 .*open' route "$model"
grep -q 'recent requests:' "$work/told" ||
    fail 'the routing reasons are missing'
await 'the breaker on the models screen' screen models ' degraded '
await 'the breaker on the requests screen' screen requests \
    'b002: \(avoided\|on trial\) for [0-9]'
stop_load fails
told "^$model" queues || fail 'the queue is not listed'
