#!/bin/bash
# A backend that drover cannot start produces far more tokens with one request
# than with two.  The lower limit is applied without interrupting it, survives
# a restart of its core, and can be rolled back.  The gain is large, because
# the delays of a busy machine both shrink it and make it uncertain.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/tuning-library.sh"

mock_trio limit -u 1
mock_load 12 6
await_within 120 'the trial to end' \
    trial '.state | test("succeeded|rolled|failed")'
trial '.state == "succeeded" and (.reason | contains("uses limit=2")) and
    (.end_reason | test("limit=1 is kept: \\+[0-9]+ % tokens per second"))' ||
    fail "$(ctl n1 plans --ended)"
id=$(jq .id "$work/trial")
output_lacks quarantine ctl n1 plan "$id" ||
    fail 'the backend was taken out of service'
await 'the limit to apply' route_is '.tuned_limit == 1 and .limit == 1'
end_mock_load

kill_core n2
await 'its core to be back' has n2 models '.models | length > 0'
await 'the limit to apply again' output_has '"tuned_limit": *1' \
    "$bin/droverstat" -d "$work/n2/run" -j -t route
ctl n1 rollback "$id" -r test >/dev/null
await 'the rollback' trial '.state == "rolled-back"'
await 'both slots to be used' route_is '.tuned_limit == 0 and .limit == 2'
