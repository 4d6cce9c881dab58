#!/bin/bash
# When the wall clock jumps back an hour, the core reports it and keeps sampling
# every second.
. "$(dirname "$0")/../lib/library.sh"

find_faketime

echo +0 >"$work/offset"
mkdir "$work/run" "$work/state"
start core env LD_PRELOAD="$preload" FAKETIME_NO_CACHE=1 \
    FAKETIME_TIMESTAMP_FILE="$work/offset" DONT_FAKE_MONOTONIC=1 \
    "$bin/drover-core" -r "$work/run" -s "$work/state"
stat() {
	"$bin/droverstat" -d "$work/run" "$@"
}
# The segment exists before the first sample, which is needed to detect a jump.
has_sampled() {
	stat -j | jq -e '.tables.node[0].sampled'
}
await "the core publishes" has_sampled

# Replace the file atomically, because it can be read at any time.
echo -3600 >"$work/offset.new"
mv "$work/offset.new" "$work/offset"
await_within 10 "the clock jump is reported" \
    grep -q 'clock.jump.*-3600' "$work/core.log"
sampled() {
	stat -j | jq -r '.tables.node[0].sampled'
}
before=$(sampled)
moved() {
	[ "$(sampled)" != "$before" ]
}
await_within 15 "sampling continues" moved
[ "$(grep -c clock.jump "$work/core.log")" -eq 1 ] ||
    fail "the event was not reported exactly once"
