#!/bin/bash
# The leader raises a fault for a voter that was downgraded below the cluster's
# feature level, and the voter returns after an upgrade.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4

# This release has feature level 17, and cannot report the problem itself.
release=$("$tests/helpers/build-release" 9b523067) ||
    skip "cannot build release 0.5.1"
three_voters
stop_node n3
bin=$release/bin run_node n3
await "a fault for n3" output_has 'n3 cannot apply' \
    fault_text n1 setup.invalid
await "n3 to lose its vote" members n1 voter 1
fault_text n1 setup.invalid || fail "the fault ended with the vote"
stop_node n3
run_node n3
await_within 120 "three voters" members n1 voter 3
await "the fault to end" fault_is_over n1 setup.invalid
