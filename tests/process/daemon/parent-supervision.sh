#!/bin/bash
# droverd restarts children that die, and informs the core.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/parent-library.sh"
allow_crash KILL core recorder gpu

start_droverd
await 'the processes to be up' all_up
heard "told parent state 2 pid $droverd" ||
    fail 'the core did not get the status of the parent'

# A killed child is restarted, and the cause of its exit is reported.
for name in gpu core; do
	old=$(pid_of $name)
	kill -KILL "$old"
	await_within 10 "$name started again" runs_anew $name "$old"
	await "the core to be notified about $name" \
	    heard "told $name state 2 pid .* restarts 1 .*signal 9 (SIGKILL)"
done

# A restarted core receives the status of all processes again.
await 'the new core to get the status of gpu' heard_times 2 \
    'told gpu state 2 pid .* restarts 1'
await 'the new core to get the status of the parent' \
    heard_times 2 'told parent'

# SIGHUP reaches every process.
kill -HUP "$droverd"
for name in core gpu; do
	await "$name to receive SIGHUP" grep -q 'signal 1' "$run/$name.heard"
done

# A child that rejects its configuration gets the longest back-off.
does gpu exit 78
kill -KILL "$(pid_of gpu)"
await 'the refusal' heard 'told gpu state 3 .*exit 78: configuration'
logged 'gpu: exit 78.*again in [23][0-9]\.' ||
    fail 'expected the longest back-off'
# SIGHUP cancels the back-off.
does gpu up
starts=$(grep -c 'gpu: starting' "$work/droverd.log")
kill -HUP "$droverd"
await 'the second SIGHUP' heard_times 2 'signal 1$'
# The restart of a process that is killed after the SIGHUP must come later.
old=$(pid_of recorder)
kill -KILL "$old"
await_within 10 'the recorder to restart' runs_anew recorder "$old"
[ "$(grep -c 'gpu: starting' "$work/droverd.log")" -gt "$starts" ] ||
    fail 'SIGHUP did not cancel the back-off'
await_within 10 'gpu up after SIGHUP' heard 'told gpu state 2 pid .*exit 78'

# A child with no work on this machine is not a failure, and is logged once.
does gpu absent
kill -KILL "$(pid_of gpu)"
await 'gpu absent' heard 'told gpu state 6 pid 0 .*nothing here'
kill -HUP "$droverd"
await_within 10 'a second attempt' heard_times 2 'told gpu state 6'
[ "$(grep -c 'gpu: absent' "$work/droverd.log")" -eq 1 ] ||
    fail 'the absence was not logged exactly once'

# A program that cannot be executed is reported.
does gpu up
rm "$libexec/drover-gpu"
kill -HUP "$droverd"
await 'the missing program to be logged' logged \
    'cannot run .*/drover-gpu: No such file or directory'

stop_parent
