#!/bin/bash
# No process is left behind, however droverd exits.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/parent-library.sh"

# With this configuration the shutdown deadline is an hour away.  Any exit then
# shows that droverd did not wait for the deadline.
printf 'router:\n  listen: ""\n  stop_time: 1h\n' >"$work/patient.conf"

# droverd kills a child that is stalled for 1.5 s before it has read SIGTERM,
# so repeat the shutdown in that case.
for _ in 1 2 3 4 5; do
	rm -f "$run"/*
	start_droverd -f "$work/patient.conf"
	await 10 'the processes up' all_up
	core=$(pid_of core) gpu=$(pid_of gpu)
	stop_parent
	ended "$core" || fail 'core left'
	ended "$gpu" || fail 'gpu left'
	logged 'core: did not exit, killing' || break
done
grep -q 'signal 15' "$run/core.heard" || fail 'core was not asked'
rm -f "$run"/*

# A process that ignores SIGTERM is killed before the default shutdown deadline.
# parent-notify.sh checks the length of that deadline.
does gpu stubborn
start_droverd
await 10 'the processes up' all_up
gpu=$(pid_of gpu)
stop_parent
ended "$gpu" || fail 'the stubborn one is left'
logged 'gpu: did not exit, killing' || fail 'not said'
rm -f "$run"/*

# The shutdown also succeeds if droverd itself stalls beyond the deadline.
does gpu stubborn
start_droverd
await 10 'the processes up' all_up
kill -TERM "$droverd"
await 10 'it to end' logged 'SIGTERM from process .*, shutting down'
kill -STOP "$droverd" 2>/dev/null || true
sleep 2		# the length of the stall
kill -CONT "$droverd" 2>/dev/null || true
wait "$droverd" || fail "exited with status $? after a stall"
rm -f "$run"/*

# A stopped child is killed too.
start_droverd -f "$work/patient.conf"
await 10 'the processes up' all_up
core=$(pid_of core)
kill -STOP "$core"
stop_parent
ended "$core" || fail 'the stopped one is left'
rm -f "$run"/*

# Descendants of a child are killed, even in another session.
does gpu leaver
start_droverd -f "$work/patient.conf"
await 10 'the processes up' all_up
await 10 'a process left behind' [ -s "$run/gpu.left" ]
left=$(cat "$run/gpu.left")
ended "$left" && fail 'nothing was left behind'
stop_parent
ended "$left" || fail 'what gpu left behind is left'
rm -f "$run"/*

# A second Ctrl-C exits without waiting.  The router gets an hour after the
# first, so droverd is still running for the second.
does core stubborn
does router stubborn
start_droverd -f "$work/patient.conf"
await 10 'the processes up' all_up
await 10 'the router up' heard 'told router state 2'
kill -INT "$droverd"
await 10 'the first' logged 'SIGINT from process .*, shutting down'
kill -INT "$droverd"
await 10 'the end without waiting' ended "$droverd"
wait "$droverd" || fail "exited with status $?"
rm -f "$run"/*

# kill -9 of the parent leaves no orphans, even if they are stopped or ignore
# SIGTERM.
does gpu stubborn
start_droverd
await 10 'the processes up' all_up
core=$(pid_of core) gpu=$(pid_of gpu)
kill -STOP "$core"
kill -KILL "$droverd"
await 10 'the core gone with its parent' ended "$core"
await 10 'gpu gone with its parent' ended "$gpu"

# The next droverd can use the directory.
rm -f "$run"/*.do "$run"/*.heard
start_droverd -f "$work/patient.conf"
await 10 'the next droverd' all_up
stop_parent
