#!/bin/bash
# Clients and operators can see a waiting request's position in the queue.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/router-library.sh"

ctl=$bin/droverctl
export DROVER_RUNTIME_DIRECTORY=$work/run
# Use a mock.  A real server holds a slot reliably only while it is stopped, and
# then it counts as hung and queued requests are refused after about ten
# seconds.
mock b001 "$port_base" -m tiny:latest
router_run '  queue_time: 100s' 'backends:' '  - name: one' \
    "    url: http://127.0.0.1:$port_base" '    slots: 1'
await "the router to serve the backend's model" model_answers

table() {
	"$bin/droverstat" -d "$work/run" -j | jq -e "[.tables.$1[] | $2]$3"
}
await "the limit of one slot is known" table route .limit ' == [1]'

# ask NAME TOKENS: start a request in the background, at ten tokens per second.
ask() {
	curl -sSN --max-time 100 -D "$work/$1.head" -H 'Drover-Queue: 1' \
	    -H "X-Request-Id: $1" -o "$work/$1.answer" \
	    "$router/api/generate" \
	    -d "{\"model\": \"tiny\", \"prompt\": \"load 1 $2 100\"}" &
}

# told NAME PLACE: succeed if PLACE is the last position that the client
# received.
told() {
	[ "$(grep -i '^drover-queue:' "$work/$1.head" | tail -n 1 |
	    tr -dc 0-9)" = "$2" ]
}

ask first 1000
first=$!
asked=
await "the first request has the slot" table request \
    'select(.id == "first" and .state == "running")' ' != []'
for name in second third; do
	ask "$name" 4
	asked="$asked $!"
	await "the $name request waits" table request \
	    "select(.id == \"$name\") | .state" ' == ["waiting"]'
done
await "the second request is next" told second 0
await "the third request is behind the second" told third 1
# The request's row may date from before it had a position.
is_placed() {
	"$ctl" queues >"$work/queues.log" && grep -Eq \
	    '^third .* waiting .*127\.0\.0\.1 +[0-9.]+ +1 ' "$work/queues.log"
}
await "the position in the queue" is_placed
"$ctl" trace third |
    grep -q 'behind 1 others' || fail "the trace lacks the queue position"
await "tokens of the first request" \
    grep -q '"done":false' "$work/first.answer"
kill "$first"
for process in $asked; do
	wait "$process" || fail "a client exited with status $?"
done
for name in second third; do
	grep -q '"done":true' "$work/$name.answer" || fail "$name: no response"
done
no_match -qi '^drover-queue' "$work/first.head" ||
    fail "the first request has a queue header"
