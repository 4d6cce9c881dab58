#!/bin/bash
# A WebSocket sends state changes to authorized clients.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"
command -v jq >/dev/null || skip "jq is not installed"

own() {
	curl -sS --max-time 10 --unix-socket "$work/run/core.sock" -X "$1" \
	    -H "Content-Type: application/json" -d "$3" "http://d/api/v1/$2"
}
has_state() {
	own PUT accounts/ann '{"role": "viewer"}' | grep -q '"number": *100[01]'
}
# listen NAME TARGET [MESSAGE...]: start a client that logs to NAME.log.
listen() {
	start "$1" python3 "$tests/helpers/websocket.py" "$router_port" "${@:2}"
}
# told NAME FILTER: succeed if a received message matches the jq filter.
told() {
	[ "$(jq -s "any(.[]; $2)" <"$work/$1.log" 2>/dev/null)" = true ]
}

router_run
await "the state" has_state
token=$(own POST accounts/ann/tokens '{"expires_seconds": 600}' |
    jq -r .token)

for target in /ws '/ws?token=drover-0-0'; do
	[ "$(python3 "$tests/helpers/websocket.py" "$router_port" "$target")" = \
	    "refused 401" ] || fail "$target: the connection was accepted"
done
[ "$(curl -s -o /dev/null -w '%{http_code}' \
    "http://127.0.0.1:$router_port/ws")" = 400 ] ||
    fail "a plain request did not get status 400"

listen all "/ws?token=$token" '{"type": "ping"}' '{"type": "nonsense"}' \
    '{"type": "subscribe", "data": {"topic": "none"}}' \
    '{"type": "subscribe", "data": {"topic": "nodes"}}' \
    '{"type": "subscribe", "topic": "metrics"}'
listen quiet "/ws?token=$token"
await "a welcome" told all '.type == "welcome" and .data.role == "viewer"'
await "a pong" told all '.type == "pong"'
await "an error message" told all '.type == "error" and .data.topics != null'
await "all nodes" told all '.type == "node_update" and .data.complete and
    .data.rows[0].name == "n1" and (.data.rows[0] | has("load1") | not)'
await "a metrics update" told all '.type == "metrics_update" and
    (.data.complete | not) and .data.rows[0].name == "n1"'

# A drain is sent as an update that contains only the changes.
own POST nodes/n1/drain '{"reason": "new fans"}' >/dev/null
await "the drain" told all '.type == "node_update" and
    (.data.complete | not) and .data.rows[0].drain_reason == "new fans"'

# A client without subscriptions gets no updates, and an exiting router sends a
# close frame.
await "a welcome for the other client" told quiet '.type == "welcome"'
[ "$(jq -r .type <"$work/quiet.log")" = welcome ] ||
    fail "unexpected messages: $(cat "$work/quiet.log")"
kill -USR2 "$droverd"
await_within 30 "the router to close the connection" \
    grep -q 'closed 1001' "$work/all.log"
await_within 30 "the router to close the other connection" \
    grep -q 'closed 1001' "$work/quiet.log"
