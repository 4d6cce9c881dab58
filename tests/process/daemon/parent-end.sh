#!/bin/bash
# No process is left behind, however droverd exits.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/parent-library.sh"

# With this configuration the shutdown deadline is an hour away.  Any exit then
# shows that droverd did not wait for the deadline.
printf 'router:\n  listen: ""\n  stop_time: 1h\n' >"$work/patient.conf"

start_droverd -f "$work/patient.conf"
await 'the processes to be up' all_up
core=$(pid_of core) gpu=$(pid_of gpu)
stop_parent
ended "$core" || fail 'the core is still running'
ended "$gpu" || fail 'gpu is still running'
grep -q 'signal 15' "$run/core.heard" || fail 'the core received no SIGTERM'
rm -f "$run"/*

# A process that ignores SIGTERM is killed before the default shutdown deadline.
# parent-notify.sh checks the length of that deadline.
allow_crash HANG gpu
does gpu stubborn
start_droverd
await 'the processes to be up' all_up
gpu=$(pid_of gpu)
stop_parent
ended "$gpu" || fail 'the process that ignores SIGTERM is still running'
logged 'gpu: hung: did not exit, killing' || fail 'the log has no such message'
rm -f "$run"/*

# A process that is blocked for a few seconds is not killed.
does core slow
start_droverd
await 'the processes to be up' all_up
stop_parent
grep -q finished "$run/core.heard" || fail 'a slow process was killed'
rm -f "$run"/*

# A stopped child is resumed, so that it can exit in order.
start_droverd -f "$work/patient.conf"
await 'the processes to be up' all_up
core=$(pid_of core)
kill -STOP "$core"
stop_parent
ended "$core" || fail 'the stopped process is still running'
heard 'signal 15' || fail 'the stopped process was killed'
rm -f "$run"/*

# Descendants of a child are killed, even in another session.
does gpu leaver
start_droverd -f "$work/patient.conf"
await 'the processes to be up' all_up
await 'a process left behind' [ -s "$run/gpu.left" ]
left=$(cat "$run/gpu.left")
ended "$left" && fail 'the leftover process exited too early'
stop_parent
ended "$left" || fail 'the leftover process of gpu is still running'
rm -f "$run"/*

# A second Ctrl-C exits without waiting.  The router gets an hour after the
# first, so droverd is still running for the second.
does core stubborn
does router stubborn
start_droverd -f "$work/patient.conf"
await 'the processes to be up' all_up
await 'the router up' heard 'told router state 2'
kill -INT "$droverd"
await 'the first SIGINT to be logged' \
    logged 'SIGINT from process .*, shutting down'
kill -INT "$droverd"
await 'droverd to exit without waiting' ended "$droverd"
wait "$droverd" || fail "exited with status $?"
rm -f "$run"/*

# kill -9 of the parent leaves no orphans, even if they are stopped or ignore
# SIGTERM.
does gpu stubborn
start_droverd
await 'the processes to be up' all_up
core=$(pid_of core) gpu=$(pid_of gpu)
kill -STOP "$core"
kill -KILL "$droverd"
await 'the core to exit with its parent' ended "$core"
await 'gpu to exit with its parent' ended "$gpu"

# The next droverd can use the directory.
rm -f "$run"/*.do "$run"/*.heard
start_droverd -f "$work/patient.conf"
await 'the next droverd' all_up
stop_parent
