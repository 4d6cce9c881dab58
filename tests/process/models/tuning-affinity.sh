#!/bin/bash
# With free slots and a mock that has no cache, a trial of lower affinity is
# published to the routers, gains nothing, and is rolled back.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/tuning-library.sh"

mock_trio affinity
mock_load 4
await_within 120 'the value to be shown' route_is '.tuned_affinity == "chats"'
await_within 120 'the trial to end' \
    trial '.state | test("succeeded|rolled|failed")'
trial '.state == "rolled-back" and (.end_reason |
    test("affinity=chats is undone: .* % response speed"))' ||
    fail "$(ctl n1 plans --ended)"
await 'the trial value to be removed' route_is '.tuned_affinity == ""'
end_mock_load
