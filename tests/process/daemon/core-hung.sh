#!/bin/bash
# Readers see a stopped core as HUNG.  The parent kills it after 30 s without a
# heartbeat and starts a new one.
. "$(dirname "$0")/../lib/library.sh"
allow_crash HANG core

start droverd "$bin/droverd" -r "$work/run" -s "$work/state"
droverd=$last
shown() {
	"$bin/droverstat" -d "$work/run" -1
}
core() {
	pgrep -P "$droverd" -x drover-core
}
told() {
	grep -q -- "$1" "$work/droverd.log"
}
await "the core publishes" shown
first=$(core)

# The parent expects heartbeats only after the first one, and the core sends one
# every five seconds.  Count its samples, one per second, because wall-clock
# time also passes while the core is stalled.
has_run_long_enough() {
	"$bin/droverstat" -d "$work/run" -j -t node |
	    grep -o '"sampled":[^,}]*' >>"$work/samples"
	[ "$(uniq "$work/samples" | wc -l)" -ge 8 ]
}
await "the core to be ready" told 'core: up'
await "a heartbeat" has_run_long_enough
kill -STOP "$first"
await_within 15 "readers report HUNG" output_has HUNG shown
await_within 45 "the parent reports the hang" \
    told 'core: hung.*no heartbeat for 30 s'
await_within 10 "the stopped core is gone" gone "$first"
await_within 10 "another core publishes" output_has 'core.start' \
    "$bin/droverstat" -d "$work/run" -e
alive() {
	output_lacks HUNG shown && output_lacks DEAD shown
}
await "the segment is alive" alive
kill -TERM "$droverd"
await "droverd exits" gone "$droverd"
