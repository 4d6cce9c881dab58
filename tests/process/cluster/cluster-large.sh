#!/bin/bash
# A non-member node can back up a state that is larger than one frame.  The
# backup is transferred in parts.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

found_cluster
seat=--plain join_node n2
ctl n1 account put "$(id -un)@n2" admin >/dev/null ||
    fail "cannot create an account"

# Grow the state by changing one account many times.  The audit log stores the
# reason of each change.
reason=$(printf 'x%.0s' {1..500})
for i in $(seq 9000); do
	printf '%s\n' "unix-socket = $work/n1/run/core.sock" \
	    'url = http://drover/api/v1/accounts/ann' 'request = PUT' \
	    'header = "Content-Type: application/json"' \
	    "data = {\"role\":\"viewer\",\"full_name\":\"$i\",\"reason\":\"$reason\"}" \
	    'output = /dev/null' next
done | head -n -1 >"$work/acts"
curl -sS -Z --parallel-max 16 -K "$work/acts" 2>"$work/curl" ||
    fail "the operator actions failed: $(tail -n 1 "$work/curl")"

ctl n1 backup "$work/n1.db" >"$work/out" 2>&1 || fail "$(cat "$work/out")"
size=$(stat -c %s "$work/n1.db")
[ "$size" -gt $((5 << 20)) ] || fail "the state has only $size bytes"
ctl n2 backup "$work/n2.db" >"$work/out" 2>&1 || fail "$(cat "$work/out")"
# Backups taken at the same log index are identical.
same() {
	ctl n1 backup "$work/n1.db" --overwrite &&
	    ctl n2 backup "$work/n2.db" --overwrite &&
	    cmp "$work/n1.db" "$work/n2.db"
}
await "both nodes return the same state" same
