#!/bin/bash
# The load generator classifies each kind of mock backend failure correctly.
# All other router tests depend on that.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

port=$((port_base + 1))
mock b001 $port

# sees BEHAVIOUR OUTCOME [OPTION...]: all requests must have that outcome.
sees() {
	local manner=$1 outcome=$2
	shift 2
	behave $port "$manner"
	load "$manner" -r 1000 -n 20 "$@" $port
	expect "$manner" ".asked == 20 and .$outcome == 20"
}

for path in /api/generate /api/chat /v1/chat/completions /v1/completions; do
	sees good answered -p "$path"
	sees good answered -p "$path" -w
	sees wrong wrong -p "$path"
	sees wrong wrong -p "$path" -w
	sees less less -p "$path"
	sees twice twice -p "$path"
	sees broken cut -p "$path"
	sees broken cut -p "$path" -w
done
no_match -qvE '^[0-9]+ answered 200 b001 ' "$work/good.asked" ||
    fail \
    "a request was not served by its backend: $(head -n 3 "$work/good.asked")"
sees fail failed
sees busy refused
sees limit refused
sees garbage wrong
sees early lost
sees hang silent -T 0.3
sees slow answered -k 1 -g 1
behave $port good
start_streams long 1000 2 $port
await 'two streams' grep -q ' began 1001 ' "$work/b001.seen"
start_load open -i 2000 -r 100 $port
await_requests 10
stop_load open
expect open '.asked >= 10 and .answered == .asked'
behave $port hurry
wait_load long
expect long '.answered == 2'

# A request that arrives while the backend is stopped is logged with the time
# of its arrival, which is at least the length of the stop before it is read.
kill -STOP "$last"
exec 3<>"/dev/tcp/127.0.0.1/$port"
printf 'GET /stopped HTTP/1.0\r\n\r\n' >&3
sleep 0.3
kill -CONT "$last"
cat <&3 >/dev/null
exec 3<&-
awk '$4 == "/stopped" && $1 - $5 > 200000' "$work/b001.seen" | finds . ||
    fail "wrong arrival time: $(grep /stopped "$work/b001.seen")"

behave $port crash
# The backend's connections may close before its listening socket does.
await 'the backend to end' gone "$last"
load unreached -r 100 -n 5 $port
expect unreached '.unreached == 5'
for what in got began ended left refused broke; do
	grep -q " $what [0-9]* /" "$work/b001.seen" ||
	    fail "the backend logged no request that it $what"
done
