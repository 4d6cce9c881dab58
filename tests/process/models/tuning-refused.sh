#!/bin/bash
# A real llama-server fails to start with a trial value, because the model's
# attention heads are too small for q8_0.  It returns to its old settings, no
# request is lost, and nothing is escalated.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/tuning-library.sh"

real_pair kv
await_within 200 'the trial to end' \
    trial '.state | test("succeeded|rolled|failed")'
trial '.state == "rolled-back" and
    (.end_reason | startswith("the backend does not work with kv=q8_0"))' ||
    fail "$(ctl n1 plans --ended)"
await_within 30 'the fault to end' has n1 faults '.faults |
    all(.class != "tune.trial" or .state == "cleared")'
await_answers
output_lacks q8_0 command_of n1 tuned || fail "$(command_of n1 tuned)"
