#!/bin/bash
# Test two simultaneous faults on one node, one of whose plans is rolled back,
# and operators who decide on the same plan at the same moment.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/healing-library.sh"
time_scale 4

backend a
backend b
cleanup_test() {
	crash a || true
	crash b || true
}
cat >"$work/drover.conf" <<END
node:
  name: n1
collect:
  interval: 200ms
backend:
  probe_interval: 200ms
  probe_timeout: 10s
backends:
  - name: a
    url: http://127.0.0.1:$port_a
    command: $work/a
  - name: b
    url: http://127.0.0.1:$port_b
    command: $work/b
policies:
  - name: crashes
    class: backend.crash
    allow: backend.restart
    stage: auto
END
launch
await "a is up" has_started a
await "b is up" has_started b

# b dies while the plan for a is running, and that plan is rolled back.
mkfifo "$work/broken-a"
crash a
await "a plan is running for a" plan '.state == "running"' backend.crash n1/a
crash b
await "b is down" fault backend.crash '.state == "suspected" or
    .state == "open" or .state == "planned"' n1/b
echo >"$work/broken-a"
await "the plan for a is rolled back" plan '.state == "rolled-back"' \
    backend.crash n1/a
await_within 90 "b is repaired regardless" plan '.state == "succeeded"' \
    backend.crash n1/b
await "the fault of a is escalated" fault backend.crash \
    '.state == "escalated"' n1/a
fault backend.crash '.state == "resolved"' n1/b || fail "$("$ctl" faults)"
backend_is up b || fail "b is not up"

# Of two simultaneous approvals, one takes effect.  With an approval and a
# rejection, either may win.
rm "$work/broken-a"
start backend-a "$work/a"
await "the fault of a is cleared" \
    fault backend.crash '.state == "cleared"' n1/a
sed -i 's/stage: auto/stage: propose/' "$work/drover.conf"
"$ctl" config reload >"$work/reload.log"
kill -KILL "$last"
crash a || true
decide() {
	local rc=0

	"$ctl" "$1" "$id" -r "at the same moment" >"$work/$2.log" 2>&1 ||
	    rc=$?
	echo "$rc" >"$work/$2.rc"
}
propose() {
	await "a plan is proposed" plan '.state == "proposed"' \
	    backend.crash n1/a
	id=$("$ctl" -j plans |
	    jq '[.plans[] | select(.target == "n1/a")][-1].id')
}
propose
decide approve one &
one=$!
decide approve other &
wait "$one" $!
[ "$(sort "$work/one.rc" "$work/other.rc" | head -n 1)" = 0 ] ||
    fail "neither approval succeeded: $(cat "$work/one.log" "$work/other.log")"
"$ctl" audit --object "plan/$id" >"$work/audit"
[ "$(grep -c 'proposed -> approved' "$work/audit")" -eq 1 ] ||
    fail "approved more than once: $(cat "$work/audit")"
await "the plan succeeds" plan '.state == "succeeded"' backend.crash n1/a
crash a
propose
decide approve one &
one=$!
decide reject other &
wait "$one" $!
case $(cat "$work/one.rc" "$work/other.rc" | tr '\n' ' ') in
"0 0 ")	# Approved, then rejected before it started.
	plan '.state == "rejected"' backend.crash n1/a ||
	    fail "both applied: $("$ctl" plans --ended)" ;;
"0 "*)	await "the plan succeeds" plan '.state == "succeeded"' \
	    backend.crash n1/a ;;
*" 0 ")	plan '.state == "rejected"' backend.crash n1/a ||
	    fail "$("$ctl" plans --ended)" ;;
*)	fail \
    "neither command succeeded: $(cat "$work/one.log" "$work/other.log")" ;;
esac
finish
check --ended
