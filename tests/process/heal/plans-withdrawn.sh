#!/bin/bash
# A stopped backend gets a restart plan, and recovers after the plan has been
# approved.  The plan is withdrawn, and the process survives.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/healing-library.sh"
time_scale 4

port=$((port_base + 1))
mock b001 "$port"
server=$last
effector=
cleanup_test() {
	kill -CONT "$server" ${effector:+"$effector"} 2>/dev/null || true
}
cat >"$work/drover.conf" <<END
node:
  name: n1
collect:
  interval: 200ms
backend:
  discover: false
  probe_interval: 200ms
  probe_timeout: 1s
backends:
  - name: one
    url: http://127.0.0.1:$port
    command: /bin/false
router:
  listen: ""
  peers: ""
policies:
  - name: hangs
    class: backend.stuck
    allow: backend.restart
END
launch
await "the backend to be up" backend_is up
await "the preview to count requests" output_has \
    '^the restart waits up to 120 s for 0 requests in flight$' \
    "$ctl" restart n1/one -r "a test" --force n1/one --preview
output_has '^the restart cannot be undone$' \
    "$ctl" restart n1/one -r "a test" --force n1/one --preview ||
    fail "the preview does not say that a restart is final"

kill -STOP "$server"
await_within 90 "a restart plan" plan \
    '.state == "proposed" and .strategy == "backend.restart"' backend.stuck
id=$("$ctl" -j plans |
    jq '[.plans[] | select(.class == "backend.stuck")][-1].id')
! "$ctl" rollback "$id" -r test 2>"$work/error" || fail "rolled back a proposal"
grep -q 'droverctl reject' "$work/error" || fail "$(cat "$work/error")"

# plan_is FILTER
plan_is() {
	"$ctl" -j plan "$id" | jq -e "$1" >/dev/null
}

# A stopped effector keeps the step from beginning until the backend is back.
effector=$(pgrep -P "$droverd" -x drover-effector) || fail "no effector"
kill -STOP "$effector"
"$ctl" approve "$id" -r "it hangs" >/dev/null || fail "cannot approve the plan"
await "the restart to be dispatched" plan_is \
    'any(.steps[]; .operation == "backend.restart" and .state == "dispatched")'
kill -CONT "$server"
await "the plan to be withdrawn" plan_is '.plans[0] |
    .state == "rolled-back" and .verdict == "none" and
    (.end_reason | startswith("withdrawn: "))'
kill -CONT "$effector"
"$ctl" plan "$id" | grep 'withdrawn: ' || fail "$("$ctl" plan "$id")"

await "the fault to clear" fault backend.stuck '.state == "cleared"'
await_within 30 "the advice to be dropped" fault backend.stuck \
    '.text | startswith("the backend was hung")'
"$ctl" -j strategies | jq -e 'all(.arms[]; .strategy != "backend.restart" or
    .tried == 0)' >/dev/null || fail "$("$ctl" strategies)"
finish
[ ! -s "$work/ledger" ] || fail "a step ran: $(cat "$work/ledger")"
kill -0 "$server" || fail "the backend was killed"
check --ended
