#!/bin/bash
# With service_restart set to false, a crashed backend is not restarted, even
# under an automatic policy.  The fault is escalated with the reason.  An
# operator can restart the backend, and drover does once the setting is enabled.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/healing-library.sh"
time_scale 4

backend llama
cleanup_test() {
	crash llama || true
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
  - name: llama
    url: http://127.0.0.1:$port_llama
    command: $work/llama
policies:
  - name: crashes
    class: backend.crash
    stage: auto
    allow: backend.restart
fault_tolerance:
  self_healing:
    service_restart: false
END
"$bin/droverd" -n -f "$work/drover.conf" >"$work/check.log" 2>&1 ||
    fail "$(cat "$work/check.log")"

called() {
	fault backend.crash '.state == "escalated" and
	    (.text | test("self_healing.service_restart is false"))'
}
begun() {
	grep -c '"what":"start"' "$work/ledger" || true
}

launch
await "drover starts the backend" has_started llama
before=$(begun)
crash llama
await "the fault is escalated" called
"$ctl" -j plans --ended | jq -e 'all(.plans[]; .target != "n1/llama")' \
    >/dev/null || fail "a plan was made: $("$ctl" plans --ended)"
[ "$(begun)" = "$before" ] || fail "a step ran: $(cat "$work/ledger")"
backend_is down || fail "the backend was restarted: $("$ctl" backends)"

"$ctl" restart n1/llama -r "the card is back" >/dev/null || fail restart
await "the operator's restart completes" backend_is up
await "the restart plan succeeds" plan '.state == "succeeded"' '' n1/llama
await "the fault is cleared or resolved" fault backend.crash \
    '.state == "cleared" or .state == "resolved"'

"$ctl" config set fault_tolerance.self_healing.service_restart true \
    -r "we trust it" >/dev/null || fail "config set failed"
crash llama
await_within 90 "drover restarts the backend" plan '.state == "succeeded" and
    .strategy == "backend.restart"' backend.crash
backend_is up || fail "the backend is not up: $("$ctl" backends)"

echo "a rollback warns of a step that it cannot undo, even without a preview"
id=$("$ctl" -j plans --ended |
    jq '[.plans[] | select(.class == "backend.crash")][-1].id')
"$ctl" rollback "$id" -r test 2>"$work/error" </dev/null ||
    fail "the rollback was refused: $(cat "$work/error")"
grep -q '^warning: backend.restart of n1/llama cannot be undone' \
    "$work/error" || fail "no warning: $(cat "$work/error")"
finish
