# droverstat in follow mode prints one line per interval, prints new and lost
# events, switches to the segment of a new writer, and exits quietly.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/stat-library.sh"

start_writer
ends 0 "$stat" -c name,cpu_busy 0.1 3
[ "$(grep -c '^[0-9:]*  n01  *12\.5$' "$work/out")" -eq 3 ] ||
    fail "expected three lines: $(cat "$work/out")"
[ "$(grep -c '^TIME' "$work/out")" -eq 1 ] || fail "expected one heading"
ends 0 "$stat" -j 0.1 3
[ "$(jq -s length "$work/out")" -eq 3 ] || fail "expected three documents"
[ "$(wc -l <"$work/out")" -eq 3 ] || fail "expected one document on each line"

# Audit rows are sorted by number even after their slots are reused.
tell audit
ends 0 "$stat" -t audit -c id,n
[ "$(awk '/^ *[0-9]/ { printf "%s.%s ", $1, $2 }' "$work/out")" = \
    "8.0 9.0 9.1 10.0 " ] ||
    fail "the rows are not sorted numerically: $(cat "$work/out")"

start follow "$stat" -c name,cpu_busy 0.1
follow=$last
await "the first value" grep -q 'n01  *12\.5$' "$work/follow.log"
tell tick
await "the next value" grep -q 'n01  *13\.5$' "$work/follow.log"
start events "$stat" -e -f 0.1
await "the stored event" \
    grep -q 'disk.full.* first$' "$work/events.log"
tell event second "$(printf '\033')[2J"
await "the next event" grep -q ' second ' "$work/events.log"
if LC_ALL=C grep -q "$(printf '\033')" "$work/events.log"; then
	fail "an escape character in an event"
fi
kill -STOP "$last"
tell flood 200
kill -CONT "$last"
await "the number of lost events" \
    grep -q '^[0-9]* events were lost' "$work/events.log"

# The writer dies and is replaced.
kill -KILL "$writer"
wait "$writer" 2>/dev/null || true
await "DEAD" grep -q '^DEAD since' "$work/follow.log"
start_writer
await "ALIVE" grep -q '^ALIVE again' "$work/follow.log"
tell tick
tell tick
await "a value of the new writer" grep -q 'n01  *14\.5$' "$work/follow.log"
tell event third
await "an event of the new writer" grep -q ' third$' "$work/events.log"
[ -d "/proc/$follow" ] || fail "droverstat exited"

# A writer that closed its segment cleanly is replaced too.
tell close
await "CLOSED" grep -q '^CLOSED since' "$work/follow.log"
start_writer
await "ALIVE twice" \
    sh -c "[ \$(grep -c '^ALIVE again' '$work/follow.log') -eq 2 ]"

is_waiting() {
	grep -qF "$segment" "/proc/$1/maps" &&
	    grep -q '^State:.S' "/proc/$1/status"
}

# Lost events are reported even if there were no events at first.
tell close
rm "$segment"
carry=yes start_writer
start carried "$stat" -e -f 0.1
carried=$last
await "the first read" is_waiting "$carried"
kill -STOP "$carried"
tell flood 200
tell event before
kill -CONT "$carried"
await "an event" grep -q ' before$' "$work/carried.log"
grep -q '^[0-9]* events were lost' "$work/carried.log" ||
    fail "the lost events were not reported"

# The events that a new writer keeps are not printed again.
kill -STOP "$carried"
tell event unread
tell close
carry=yes start_writer
tell event after
kill -CONT "$carried"
await "the newest event" grep -q ' after$' "$work/carried.log"
[ "$(grep -Eo ' (before|unread|after)$' "$work/carried.log" | xargs)" = \
    "before unread after" ] ||
    fail "events are missing or repeated: $(cat "$work/carried.log")"

# droverstat exits at once and quietly when its output pipe is closed.
(set +o pipefail; "$stat" 0.1 2>"$work/err" | head -n 2 >"$work/out")
[ ! -s "$work/err" ] || fail "unexpected error output: $(cat "$work/err")"
ends 0 sh -c "\"$stat\" 3600 2>&1 | head -n 1"
status=0
"$stat" >/dev/full 2>"$work/err" || status=$?
[ "$status" -eq 1 ] && grep -q 'No space left' "$work/err" ||
    fail "exit status $status on a full disk"
