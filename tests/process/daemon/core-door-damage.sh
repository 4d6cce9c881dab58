#!/bin/bash
# State files are truncated, corrupt or missing at startup.  They are rebuilt
# from the remaining files, the damaged ones are kept under another name, and
# events and the audit log report the repair.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/door-library.sh"

note() {
	must 1000 POST notes "{\"object\":\"n\",\"text\":\"$1\"}"
}
has_note() {
	has notes "[.notes[] | select(.text == \"$1\")] | length == 1"
}
begin() {
	start_droverd
	await "the shared state is available" registered
}
# Succeed if the audit log records the repair once.
mended() {
	has 'audit?limit=100' "[.audit[] | select(.verb == \"state.mended\" and
	    (.note | contains(\"$1\")))] | length == 1"
}
# Stop the core first.  droverd would kill it if it were slow to exit, and the
# remaining WAL would mask the damage to the database.
stop_closed() {
	local core
	core=$(pgrep -P "$droverd" -x drover-core)
	kill -STOP "$droverd"
	kill -TERM "$core"
	await "the core exits" ended "$core"
	kill -TERM "$droverd"
	kill -CONT "$droverd"
	await "droverd exits" ended "$droverd"
}
log_file() {
	ls "$state"/cluster/log/open-* | head -n 1
}

begin
note first

# A corrupt database is rebuilt from the log.
stop_closed
printf 'scribble scribble scribble' |
    dd of="$state/state.db" bs=1 seek=8192 conv=notrunc 2>/dev/null
printf 'scribble' | dd of="$state/state.db" bs=1 seek=4100 \
    conv=notrunc 2>/dev/null
begin
has_note first || fail "the state was not rebuilt from the log"
await "the damage is reported" has_event state.damaged
await "the audit log has the entry" mended "state.db was damaged"
ls "$state"/state.db.damaged* >/dev/null || fail "the damaged file was not kept"
note second

# So is a missing database.
stop_closed
rm "$state"/state.db*
begin
has_note first && has_note second || fail "a missing state was not rebuilt"
await "the audit log has the entry" mended "state.db was missing"

# The log is truncated inside its last entry.  Such an entry either was never
# acknowledged or is already in the database.
note third
stop_closed
file=$(ls "$state"/cluster/log/0* "$state"/cluster/log/open-* 2>/dev/null |
    tail -n 1)
size=$(stat -c %s "$file")
truncate -s $((size - 5)) "$file"
start_droverd
await "the shared state is available" registered
for text in first second third; do
	has_note $text || fail "$text was lost with the end of the log"
done
note fourth

# A missing log is replaced by one that continues from the database.
stop_closed
rm -r "$state/cluster/log"
begin
for text in first second third fourth; do
	has_note $text || fail "$text was lost with the log"
done
await "the damage is reported" has_event log.damaged
note fifth
kill_everything
await "the shared state is available" registered
has_note fifth || fail "the fifth note was lost"

# If both are lost, commands are refused, but the node is still monitored.
stop_closed
printf 'scribble' | dd of="$state/state.db" bs=1 seek=4100 \
    conv=notrunc 2>/dev/null
dd if=/dev/zero of="$state/state.db" bs=1 count=100 conv=notrunc 2>/dev/null
rm -r "$state/cluster/log"
start_droverd
refused() {
	replies 5007 POST notes '{"object":"n","text":"sixth"}'
}
await "actions are refused" refused
has nodes '.nodes | length == 1' || fail "the node is not shown"
await "the event is reported" has_event log.unavailable
stop_droverd
