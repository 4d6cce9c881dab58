#!/bin/bash
# droverd exits when the router has finished its streams, or after stop_time.
# Connections without a request do not delay the exit.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

# begun NAME: succeed if the test's stream has started.  Match its id, because
# canaries are logged too.
begun() {
	grep -q ' began 1000 ' "$work/$1.seen"
}
# terminate_during NAME: send SIGTERM to droverd while a stream is running.
terminate_during() {
	: >"$work/b001.seen"
	start_streams "$1" 1000 1 "$router_port"
	await "a stream" begun b001
	terminated_us=${EPOCHREALTIME/[.,]/}
	kill -TERM "$droverd"
	await_within 20 "nobody to be accepted" refused
}
await_exit() {
	await_within 20 "droverd to exit" gone "$droverd"
	wait "$droverd" || fail "droverd exited with status $?"
}
# restart STOP_TIME
restart() {
	behave $((port_base + 1)) good
	sed -i '/stop_time/d' "$work/drover.conf"
	echo "  stop_time: $1" >>"$work/drover.conf"
	start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
	    -f "$work/drover.conf"
	droverd=$last
	await "the router responds" answers "$router_port"
}
refused() {
	[ "$(curl -s -o /dev/null --max-time 2 \
	    "http://127.0.0.1:$router_port/"; echo $?)" = 7 ]
}

# By default, a running stream is completed.
launch_router 1 'idle_time: 1h'
terminate_during finished
await "the router to wait" \
    grep -q 'waiting up to 25 s for 1 request' "$work/droverd.log"
behave $((port_base + 1)) hurry
wait_load finished
expect finished '.answered == 1 and .cut == 0'
await_exit

# If the router waited for the incomplete request, it would respond with 408.
restart 1h
exec 3<>"/dev/tcp/127.0.0.1/$router_port" 4<>"/dev/tcp/127.0.0.1/$router_port"
printf 'GET / HTTP/1.1\r\n' >&4
printf 'GET / HTTP/1.1\r\nHost: x\r\n\r\n' >&3
read -r _ <&3
kill -TERM "$droverd"
await_exit
! read -r line <&4 2>/dev/null || fail "droverd waited until: $line"
exec 3<&- 4<&-

# A second signal does not wait for the stream.
restart 1h
terminate_during impatient
kill -TERM "$droverd"
await_exit
wait_load impatient
expect impatient '.answered == 0'

# A stream that outlasts stop_time is cut off, and droverd exits cleanly.
restart 1s
terminate_during late
await_exit
took_us=$((${EPOCHREALTIME/[.,]/} - terminated_us))
wait_load late
expect late '.answered == 0'
[ "$took_us" -ge 1000000 ] || fail "droverd exited before stop_time"
# The router logs this only if its own timer fires before droverd kills it.
grep -q 'running after router.stop_time' "$work/droverd.log" ||
    fail "the log does not say why"
