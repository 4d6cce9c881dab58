#!/bin/bash
# Six hours of 40 nodes are too large to save whole.  The export keeps fewer
# states but all events, and the file can be reported and replayed.
. "$(dirname "$0")/../lib/library.sh"
export TMPDIR=$work
cd "$work" || fail "no $work"

first=$("$DROVER_BUILD/tests/flight-fill" flight 21600 40)
at() {
	date -ud "@$((first + $1))" +%FT%TZ
}
"$bin/droverctl" -d "$work" incident export "$(at 0)" "$(at 21600)" \
    --file long 2>export.log || fail "the export failed"
grep -q 'one state every 10 s' export.log || fail "no warning"
"$bin/droverctl" incident report long >draft.md
grep -q "^The period is .* to $(at 21600)" draft.md || fail "$(head draft.md)"
[ -s long-node.png ] || fail "the graph is missing"
# A quarter of the states have an event, and only a tenth are saved.
events=$(grep -c 'event of step' draft.md)
[ "$events" -gt 5000 ] || fail "only $events events remain"
output_has 'REPLAY' "$bin/drover" --once long || fail "no replay"
