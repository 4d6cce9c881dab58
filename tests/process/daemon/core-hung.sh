#!/bin/bash
# A core that is stopped shows as HUNG to its readers, is killed by the
# parent when it has given no sign of life for half a minute, and the next
# one says so.
. "$(dirname "$0")/../lib/library.sh"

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
await 30 "the core publishes" shown
first=$(core)

# Only a core that gave a sign of life is expected to give more.
# It sends one every five seconds.  Count its samples, one per second, because
# wall-clock time also passes while the core is stalled.
has_run_long_enough() {
	"$bin/droverstat" -d "$work/run" -j -t node |
	    grep -o '"sampled":[^,}]*' >>"$work/samples"
	[ "$(uniq "$work/samples" | wc -l)" -ge 8 ]
}
await 30 "the core to be ready" told 'core: up'
await 60 "a sign of life" has_run_long_enough
kill -STOP "$first"
await 15 "readers say HUNG" output_has HUNG shown
await 45 "the parent says so" told 'core: hung.*no heartbeat for 30 s'
await 10 "the stopped core is gone" gone "$first"
await 10 "another core publishes" output_has 'core.start' \
    "$bin/droverstat" -d "$work/run" -e
alive() {
	! output_has HUNG shown && ! output_has DEAD shown
}
await 10 "the segment is alive" alive
kill -TERM "$droverd"
await 15 "all end" gone "$droverd"
