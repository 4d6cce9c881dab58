#!/bin/bash
# Test the notifications that droverd sends to the service manager.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/parent-library.sh"
allow_crash KILL core

start notify "$DROVER_BUILD/tests/programs/notify-listener" "$work/socket"
await 'the socket' [ -S "$work/socket" ]

said() {
	grep -q -- "$1" "$work/notify.log"
}

watchdog_times() {
	[ "$(grep -c WATCHDOG=1 "$work/notify.log")" -ge "$1" ]
}

# droverd is not ready until the core is.
does core silent
does gpu absent
# The socket buffers about ten messages and drops the rest.  Watchdog messages
# must not fill it while the listener waits for a CPU.
export NOTIFY_SOCKET="$work/socket" WATCHDOG_USEC=3000000
start_droverd
await 'a status' said 'STATUS=core starting, router up, effector up, recorder up, gpu absent (.*nothing'
await 'the core to run' runs_anew core ''
said READY && fail 'READY was sent without a core'
old=$(pid_of core)
does core up
kill -KILL "$old"
await 'the next core' runs_anew core "$old"
await 'ready' said READY=1
await 'the status' said 'STATUS=core up, router up, effector up, recorder up, gpu absent'
await_within 10 'watchdog messages' watchdog_times 3

# Children must not be able to send notifications for the service.
tr '\0' '\n' <"/proc/$(pid_of core)/environ" |
    grep -E 'NOTIFY_SOCKET|WATCHDOG' &&
    fail 'the core inherited the notification variables'

kill -HUP "$droverd"
await 'reloading' said RELOADING=1
stop_parent
await 'stopping' said STOPPING=1
# The shutdown deadline is 24 s after the default router.stop_time.  droverd
# asks for one second more than that.
await 'the shutdown deadline' said 'EXTEND_TIMEOUT_USEC=50000000\b'
