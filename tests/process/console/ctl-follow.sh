# "droverctl events -f" prints each event once, survives the loss of the core,
# and starts from the beginning of a new segment.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/ctl-library.sh"

# page INSTANCE SINCE NEXT SEQUENCE...: set the response for since=SINCE.
page() {
	local instance=$1 since=$2 next=$3 events='' sequence
	shift 3
	for sequence; do
		events="$events${events:+,}{\"sequence\":$sequence,\"time\":
\"2026-11-21T00:00:0${sequence}Z\",\"severity\":\"major\",\"node\":\"n1\",
\"kind\":\"backend.down\",\"object\":\"gpt\",\"text\":\"it $sequence\"}"
	done
	answer "api/v1/events@$since" 200 "{\"reply\":{\"number\":1000},
\"events\":[$events],\"next\":$next,\"lost\":0,
\"segment\":{\"instance\":\"$instance\"}}"
}

start_server
page a 0 3 1 2
page a 3 3
page a 4 4
ends 0 "$ctl" events
[ "$(wc -l <"$work/out")" -eq 2 ] ||
    fail "expected two events: $(cat "$work/out")"
has '^2026-11-21T00:00:02Z n1 major    backend.down     gpt it 2$'
ends 0 "$ctl" -j events
[ "$(grep -c '^{.*"sequence":' "$work/out")" -eq 2 ] ||
    fail "the events are not JSON lines"
ends 0 "$ctl" -s 3 events
[ ! -s "$work/out" ] || fail "earlier events were printed"

start follow "$ctl" events -f
following=$last
await "a long-polling request" grep -q 'since=3.*wait=30' "$work/server.log"
page a 3 4 3
await_within 30 "the third event" grep -q 'it 3$' "$work/follow.log"
await "a request for later events" grep -q 'since=4' "$work/server.log"
kill "$server"
await "a message about the lost connection" \
    grep -q 'waiting for droverd' "$work/follow.log"
page b 4 4
page b 0 2 1
page b 2 2
start_server
await "the reconnection" grep -q 'reconnected' "$work/follow.log"
await "a request for the new segment's events" \
    grep -q 'since=2' "$work/server.log"
kill "$following"
wait "$following" 2>/dev/null || true
[ "$(grep -c 'it 3$' "$work/follow.log")" -eq 1 ] ||
    fail "the event was not reported exactly once"
[ "$(grep -c 'it 1$' "$work/follow.log")" -eq 2 ] ||
    fail "the new segment was not read from its start"
[ "$(grep -c 'waiting' "$work/follow.log")" -eq 1 ] ||
    fail "the message was not printed exactly once"

# A log that always has a new line is polled only once per second.
answer api/v1/nodes 200 '{"reply":{"number":1000},"nodes":[{"name":"n1"}]}'
answer api/v1/logs/n1 200 '{"reply":{"number":1000},"source":"log",
"node":"n1","backend":"","lines":["busy"],"cursor":"file-1-1"}'
begun=$(date +%s%N)
start logs "$ctl" logs n1 -f
asked() {
	[ "$(grep -c 'logs/n1' "$work/server.log")" -ge 4 ]
}
await_within 20 "four requests" asked
[ $(($(date +%s%N) - begun)) -ge 3000000000 ] ||
    fail "droverctl polled without a pause"
