#!/bin/bash
# The demo's director exits and removes its directory, even if SIGTERM is
# delivered to a thread other than the main one.
. "$(dirname "$0")/../lib/library.sh"

list_other_threads() {
	find "/proc/$director/task" -mindepth 1 -maxdepth 1 \
	    ! -name "$director" -printf '%f\n'
}

# Until the clients start, only one other thread runs.  A main thread that still
# has work to do would notice the signal by itself.
has_settled() {
	local before=$switches

	[ "$(list_other_threads | wc -l)" -gt 1 ] || return
	switches=$(grep ctxt_switches "/proc/$director/status")
	[ "$switches" = "$before" ]
}

mkdir "$work/demo"
touch "$work/demo/ready"
DROVER_DEMO_PART=machine DROVER_DEMO_PORT=7400 DROVER_DEMO_UNLOAD=86400 \
    python3 -B "$DROVER_SOURCE/tools/demo/director" "$work/demo" \
    "$bin/droverctl" >"$work/director.log" 2>&1 &
director=$! switches=
await "the director to wait" has_settled

# Linux prefers the thread whose ID is given.
kill -TERM "$(list_other_threads | sort -n | head -n 1)"
await "the removal of the directory" test ! -e "$work/demo"
wait "$director" || fail "the director exited with status $?"
