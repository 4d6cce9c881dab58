#!/bin/bash
# The leader's core dies while a real llama-server runs with a trial value.  The
# next core rolls the trial back, and no request is lost.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/tuning-library.sh"

real_pair context
await_within 200 'the trial to begin' trial '.state == "verifying"'
output_has '-c 1024 .* --ctx-size 2048' command_of n1 tuned ||
    fail "$(command_of n1 tuned)"
kill_core n1
await_within 100 'the trial to be rolled back' trial '.state == "rolled-back"'
trial '.end_reason |
    startswith("context=2048 is undone: the current leader")' ||
    fail "$(ctl n1 plans --ended)"
await_answers
output_lacks --ctx-size command_of n1 tuned || fail "$(command_of n1 tuned)"
