#!/bin/bash
# 5,000 idle API connections cost the core little memory.  A connection over the
# limit is rejected, and the existing ones keep working.
. "$(dirname "$0")/../lib/library.sh"
[ "$(ulimit -H -n)" = unlimited ] || [ "$(ulimit -H -n)" -ge 9000 ] ||
    skip "no more than $(ulimit -H -n) open files are allowed"

# The core must raise the soft limit by itself.
ulimit -S -n 1024
mkdir "$work/run" "$work/state"
start core "$bin/drover-core" -r "$work/run" -s "$work/state"
core=$last
await "the core listens" test -S "$work/run/core.sock"
kib() {
	awk '$1 == "VmRSS:" { print $2 }' "/proc/$core/status"
}
before=$(kib)
start idle "$DROVER_BUILD/tests/api-idle" "$work/run/core.sock" 5000
idle=$last
finished() {
	grep -q first_answers "$work/idle.log" || gone "$idle"
}
await "the connections are made" finished
after=$(kib)
value() {
	awk -v name="$1" '$1 == name { print $2 }' "$work/idle.log"
}
[ "$(value open)" = 5000 ] || fail "$(value open) connections of 5000"
[ "$(value refused_with)" = 503 ] ||
    fail "wrong status for the excess connection $(value refused_with)"
[ "$(value first_answers)" = 200 ] ||
    fail "the first connection is no longer served"
echo "$(value us_alone) us an answer alone, $(value us_among_them) us" \
    "among 5000; $(value beyond) connections: $((after - before)) KiB"
# 10 KiB per connection would indicate a leak or a retained buffer.
[ $((after - before)) -lt $(($(value beyond) * 10)) ] ||
    fail "$((after - before)) KiB for $(value beyond) connections"
kill -TERM "$core"
await_within 10 "the core exits" gone "$core"
