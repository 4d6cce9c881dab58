#!/bin/bash
# droverd ends when the router has finished its streams, within the time that
# it is given for that; an idle connection keeps nobody waiting.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

# begun NAME: the stream has, since its log was emptied; a canary begins too.
begun() {
	grep -q ' began 1000 ' "$work/$1.seen"
}
# stop_under NAME GAP: a stream of 300 tokens, and the end of droverd; *took
# is the time until then in ms.
stop_under() {
	load "$1" -i 1000 -c 1 -n 1 -k 300 -g "$2" -T 30 "$router_port" &
	local asked=$! began
	await 30 "a stream" begun b001
	began=$(date +%s%N)
	kill -TERM "$droverd"
	await 5 "nobody to be accepted" refused
	wait $asked || true
	wait "$droverd" || fail "droverd ended with status $?"
	took=$((($(date +%s%N) - began) / 1000000))
	echo "$1: droverd ended after $took ms"
	: >"$work/b001.seen"
}
refused() {
	[ "$(curl -s -o /dev/null --max-time 2 \
	    "http://127.0.0.1:$router_port/"; echo $?)" = 7 ]
}

launch_router 1 'stop_time: 30s'
: >"$work/b001.seen"
exec 3<>"/dev/tcp/127.0.0.1/$router_port"
printf 'GET / HTTP/1.1\r\nHost: x\r\n\r\n' >&3
stop_under finished 10
expect finished '.answered == 1 and .cut == 0'
# Each of the gaps may be late; who waits for more than the stream takes 30 s.
[ "$took" -lt 20000 ] || fail "it did not end with the last stream"
exec 3<&- 3>&-

# What takes longer is cut off, and droverd ends in order.
sed -i 's/stop_time: 30s/stop_time: 1s/' "$work/drover.conf"
start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
droverd=$last
await 30 "the router answers" answers "$router_port"
: >"$work/b001.seen"
stop_under late 100
expect late '.answered == 0'
[ "$took" -ge 1000 ] && [ "$took" -lt 5000 ] || fail "not after a second"
grep -q 'longer than router.stop_time' "$work/droverd.log" ||
    fail "the log does not say why"
