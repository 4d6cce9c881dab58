#!/bin/bash
# A fault that is marked wrong is cleared, and returns after "fault right".
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# stands COUNT: succeed if the backend, which is down, has COUNT active faults.
stands() {
	has n1 faults "[.faults[] | select(.class == \"backend.crash\" and
	    .state != \"cleared\" and .state != \"suspected\")] | length == $1"
}
found_cluster 'backends:' '  - name: gone' \
    "    url: http://127.0.0.1:$((port_base + 2))"
await 'the fault' stands 1
has n1 faults '.faults | any(.target == "n1/gone" and .cause == 0 and
    (.text | test("connection to .* refused")))' ||
    fail "the fault gives no reason: $(ctl n1 faults)"
await 'its priority' has n1 faults \
    'any(.faults[]; .target == "n1/gone" and .priority > 0)'
await 'a feature level that supports thresholds' has n1 cluster/status \
    '.state.feature_level >= 14'
# Restarted detectors get two minutes to confirm a fault, but a raised threshold
# applies at once.
kill_core n1
await 'the next core' stands 1
fault=$(ask n1 faults | jq '.faults[] | select(.class == "backend.crash").id')

! ctl n1 fault wrong "$fault" </dev/null 2>"$work/refused" ||
    fail 'fault wrong needed no reason'
output_has "^fault/$fault: backend.crash of n1/gone only after [0-9]* s$" \
    ctl n1 fault wrong "F$fault" --preview ||
    fail 'the preview shows no threshold'
ctl n1 fault wrong "$fault" -r 'it sleeps at night' >/dev/null
output_has "^$fault  *backend.crash of n1/gone only after .* it sleeps at" \
    ctl n1 fault thresholds ||
    fail "the raised threshold is not shown: $(ctl n1 fault thresholds)"
output_has 'fault.wrong' ctl n1 audit ||
    fail 'the action is not in the audit log'
await_within 30 'the fault to end' stands 0

output_has "^fault/$fault: backend.crash .* -> none$" \
    ctl n1 fault right "$fault" --preview ||
    fail 'the preview keeps the threshold'
ctl n1 fault right "$fault" >/dev/null
output_has 'no faults have been marked' ctl n1 fault thresholds ||
    fail 'the threshold was not reset'
await 'the fault to be back' stands 1
