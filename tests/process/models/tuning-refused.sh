#!/bin/bash
# A real llama-server does not start with a value, for the heads of the model are
# too small for q8_0: it runs as before, no request is lost, and nobody is
# called.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/tuning-library.sh"

real_pair kv
await 200 'the trial to end' trial '.state | test("succeeded|rolled|failed")'
trial '.state == "rolled-back" and
    (.end_reason | startswith("it does not work with kv=q8_0"))' ||
    fail "$(ctl n1 plans --ended)"
! output_has q8_0 command_of n1 tuned || fail "$(command_of n1 tuned)"
await 30 'the fault to end' has n1 faults '.faults |
    all(.class != "tune.trial" or .state == "cleared")'
await_answers
