#!/bin/bash
# Nothing is left when droverd ends, however it ends.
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

# droverd itself stands still for longer than that, as on a busy machine.
does gpu stubborn
start_droverd
await 10 'the processes up' all_up
kill -TERM "$droverd"
await 10 'it to end' logged 'SIGTERM from process .*, shutting down'
kill -STOP "$droverd" 2>/dev/null || true
sleep 2		# how long it stands
kill -CONT "$droverd" 2>/dev/null || true
wait "$droverd" || fail "ended with status $? after a stall"
rm -f "$run"/*

# A stopped one as well.
start_droverd -f "$work/patient.conf"
await 10 'the processes up' all_up
core=$(pid_of core)
kill -STOP "$core"
stop_parent
ended "$core" || fail 'the stopped one is left'
rm -f "$run"/*

# What a process leaves behind goes with it, even in another session.
does gpu leaver
start_droverd -f "$work/patient.conf"
await 10 'the processes up' all_up
await 10 'a process left behind' [ -s "$run/gpu.left" ]
left=$(cat "$run/gpu.left")
ended "$left" && fail 'nothing was left behind'
stop_parent
ended "$left" || fail 'what gpu left behind is left'
rm -f "$run"/*

# Ctrl-C twice does not wait.  After one the router has an hour, so that droverd
# is there for the second.
does core stubborn
does router stubborn
start_droverd -f "$work/patient.conf"
await 10 'the processes up' all_up
await 10 'the router up' heard 'told router state 2'
kill -INT "$droverd"
await 10 'the first' logged 'SIGINT from process .*, shutting down'
kill -INT "$droverd"
await 10 'the end without waiting' ended "$droverd"
wait "$droverd" || fail "ended with status $?"
rm -f "$run"/*

# kill -9 of the parent: no orphans, not even a stopped or stubborn one.
does gpu stubborn
start_droverd
await 10 'the processes up' all_up
core=$(pid_of core) gpu=$(pid_of gpu)
kill -STOP "$core"
kill -KILL "$droverd"
await 10 'the core gone with its parent' ended "$core"
await 10 'gpu gone with its parent' ended "$gpu"

# And the directory is free for the next one.
rm -f "$run"/*.do "$run"/*.heard
start_droverd -f "$work/patient.conf"
await 10 'the next droverd' all_up
stop_parent
