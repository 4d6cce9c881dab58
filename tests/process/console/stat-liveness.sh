# droverstat reports the writer's state (alive, hung, dead, closed or missing)
# and keeps showing its last values.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/stat-library.sh"

ends 6 "$stat"
complains "$segment: no such segment"

start_writer
ends 0 "$stat" -1
head -n 1 "$work/out" | grep -q '^NODE' || fail "a line precedes the heading"
has '^n01 .*12\.5'
ends 0 "$stat" -j
[ "$(jq -r .writer.state "$work/out")" = alive ] ||
    fail "the writer is not shown as alive"
[ "$(jq -r .writer.pid "$work/out")" = "$writer" ] || fail "wrong process ID"

kill -STOP "$writer"
await_within 15 "HUNG" output_has '^HUNG since' "$stat"
ends 3 "$stat"
has '^n01 .*12\.5'
kill -CONT "$writer"
await "alive again" "$stat"

kill -KILL "$writer"
wait "$writer" 2>/dev/null || true
ends 4 "$stat"
has "^DEAD since 20.*(pid $writer) exited unexpectedly"
has '^n01 .*12\.5'
ends 4 "$stat" -j
[ "$(jq -r .writer.state "$work/out")" = dead ] ||
    fail "JSON: the writer is not shown as dead"
[ "$(jq .tables.node[0].cpu_busy "$work/out")" = 12.5 ] ||
    fail "JSON: the last values are gone"
ends 4 "$stat" -o
has '^drover_segment_writer_state{.*="dead"} 1$'
no_match -q cpu_busy "$work/out" || fail "OpenMetrics: stale samples"
ends 0 "$stat" -l
ends 4 "$stat" -S "$segment"

start_writer
ends 0 "$stat"
tell close
ends 5 "$stat"
has '^CLOSED since'

# Try a file that is not a segment, a truncated one and an unreadable one.
echo nonsense >"$work/core.seg.odd"
ends 7 "$stat" -S "$work/core.seg.odd"
complains "not a valid segment"
head -c 9000 "$segment" >"$work/short.seg"
ends 7 "$stat" -S "$work/short.seg"
complains "not a valid segment"
if [ "$(id -u)" -ne 0 ]; then
	chmod 000 "$segment"
	ends 6 "$stat"
	complains "ermission denied"
fi
