#!/bin/bash
# After kill -9 of the core, its segment stays readable and is marked DEAD.  The
# next core takes over the file and keeps the earlier events.
. "$(dirname "$0")/../lib/library.sh"

mkdir "$work/run" "$work/state"
run_core() {
	start "$1" "$bin/drover-core" -r "$work/run" -s "$work/state"
}
shown() {
	"$bin/droverstat" -d "$work/run" -1
}
node_is_there() {
	"$bin/droverstat" -d "$work/run" -j | jq -e '.tables.node[0].name'
}
run_core first
await "the core publishes" node_is_there
kill -KILL "$last"
await_within 15 "the writer is shown as dead" output_has DEAD shown
"$bin/droverstat" -d "$work/run" -j | jq -e '.tables.node[0].memory_total' \
    >/dev/null || fail "the last values are not readable"

run_core second
dead_no_more() {
	output_lacks DEAD shown
}
await "the next core takes over" dead_no_more
started_twice() {
	[ "$("$bin/droverstat" -d "$work/run" -e | grep -c core.start)" -eq 2 ]
}
await "two starts are among the events" started_twice

# A second core is refused and does not disturb the running one.
echo 'node: {name: third}' >"$work/drover.conf"
if "$bin/drover-core" -r "$work/run" -s "$work/state" -f "$work/drover.conf" \
    2>"$work/third.log"; then
	fail "a second core on the same directory was not refused"
fi
grep -q 'another core' "$work/third.log" ||
    fail "the error does not name the other core"
dead_no_more || fail "the running core was affected"
