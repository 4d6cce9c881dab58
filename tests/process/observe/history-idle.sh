#!/bin/bash
# The recorder does not write each record to the disk, yet killing all of
# droverd loses none, and a power cut loses none that were flushed.
. "$(dirname "$0")/../lib/library.sh"
run=$work/run
state=$work/state
. "$tests/lib/history-library.sh"

history_conf "router:" '  listen: ""' "store:" "  series: off"
start_node() {
	start droverd env "DROVER_TEST_NODE=$work" "$bin/droverd" \
	    -f "$work/drover.conf"
	await "steps are recorded" has_steps $(($1 + 5))
}
# Succeed if ten steps are recorded without a change of the log's files.
records_without_writing() {
	local size
	size=$(stat -c %s "$state"/flight/*.flight)
	await "more steps" has_steps $(($(steps | wc -l) + 10))
	[ "$(stat -c %s "$state"/flight/*.flight)" = "$size" ]
}

start_node 0
await "records are kept off the disk" records_without_writing
steps >"$work/before"
count=$(wc -l <"$work/before")
kill_marked "DROVER_TEST_NODE=$work"
wait "$last" || true
start_node "$count"
await "the recorder is up" grep -q 'recorder: up' "$work/droverd.log"
steps | sed -n "1,${count}p" | cmp - "$work/before" || fail "a crash lost steps"

await "records are kept off the disk again" records_without_writing
count=$(steps | wc -l)
"$bin/droverctl" -d "$run" store flush
kill_marked "DROVER_TEST_NODE=$work"
rm -r "$run"
has_steps "$count" || fail "a power cut lost flushed steps"
