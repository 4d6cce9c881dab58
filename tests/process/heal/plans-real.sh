#!/bin/bash
# A fault leads to a plan, which is proposed, rejected or approved, executed and
# verified.  A plan that does not help is rolled back automatically, and a plan
# survives kills of the core and the effector.  The audit log records all of it.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/healing-library.sh"
allow_crash KILL core effector
time_scale 4

# drover starts this backend itself.
backend llama
cleanup_test() {
	crash llama || true
}
cat >"$work/notify" <<END
#!/bin/sh
echo "\$DROVER_WHAT \$DROVER_ID \$DROVER_STATE \$DROVER_TARGET" >>"$work/told"
END
chmod +x "$work/notify"
cat >"$work/drover.conf" <<END
node:
  name: n1
collect:
  interval: 200ms
backend:
  probe_interval: 200ms
  probe_timeout: 1s
backends:
  - name: llama
    url: http://127.0.0.1:$port_llama
    command: $work/llama
healing:
  notify: $work/notify
policies:
  - name: crashes
    class: backend.crash
    allow: backend.restart
END
# A busy machine may cause unrelated plans.
crash_plan() {
	plan "$1" backend.crash
}
proposed() {
	await "a plan is proposed" crash_plan '.state == "proposed" and
	    .target == "n1/llama" and .strategy == "backend.restart"'
	id=$("$ctl" -j plans |
	    jq '[.plans[] | select(.class == "backend.crash")][-1].id')
}

launch
await "drover starts the backend" has_started llama
crash llama
proposed
crash_plan '.mode == "manual" and .risk == 16' || fail "$("$ctl" plan "$id")"
"$ctl" plan "$id" | finds '^backend.crash of n1/llama: restart' ||
    fail "the plan does not start with its reason: $("$ctl" plan "$id")"
await "the notification" grep -q "^plan $id proposed n1/llama$" \
    "$work/told"

await "the plan table shows the risk" output_has \
    '^10 x 1.62 novelty *0 *1 *all pass' \
    "$bin/droverstat" -t plan -c risk_parts,slots_before,slots_needed,guards
"$ctl" hold n1/llama --for 1h -r "not now" >/dev/null || fail hold
await "the plan table shows a guard" \
    eval '"$bin/droverstat" -t plan -c guards |
    finds "^G10 hold: hold [0-9]* is in force$"'
"$ctl" release "$("$ctl" -j holds | jq '.holds[0].id')" >/dev/null ||
    fail release

# Nothing runs before approval, and an approval with the wrong hash is refused.
"$ctl" approve "$id" --hash 00 2>"$work/hash.log" &&
    fail "a wrong hash approved the plan"
grep -q 3022 "$work/hash.log" || fail "$(cat "$work/hash.log")"
"$ctl" reject "$id" 2>/dev/null && fail "rejected without a reason"
[ -e "$work/ledger" ] && [ -s "$work/ledger" ] &&
    fail "a step ran: $(cat "$work/ledger")"

# A simulation shows the outcome and changes nothing.
"$ctl" simulate --plan "$id" --approve | finds '^outcome: done; nothing' ||
    fail "$("$ctl" simulate --plan "$id" --approve)"
"$ctl" simulate --plan "$id" --approve --outcome worse | finds \
    'verifying -> rolling-back' ||
    fail "$("$ctl" simulate --plan "$id" --approve --outcome worse)"
"$ctl" simulate --plan "$id" | finds '^outcome: waits' ||
    fail "$("$ctl" simulate --plan "$id")"
"$ctl" simulate --inject backend.crash@n1/llama | finds '^outcome: waits' ||
    fail "$("$ctl" simulate --inject backend.crash@n1/llama)"
crash_plan '.state == "proposed"' || fail "$("$ctl" plans)"

"$ctl" approve "$id" -r "seen the log" >/dev/null || fail approve
echo "plan.approve plan/$id" >>"$work/acked"
await "the plan has succeeded" \
    crash_plan '.state == "succeeded" and .verdict == "helped"'
fault backend.crash '.state == "resolved"' || fail "$("$ctl" faults)"
# The backend is briefly silent whenever a probe is late.
await "the backend is up" backend_is up
"$ctl" -j strategies | jq -e '.arms[] | select(.strategy == "backend.restart" and
    .class == "backend.crash") | .tried == 1 and .helped == 1' >/dev/null ||
    fail "the statistics were not updated: $("$ctl" strategies)"
[ "$(grep -c '"what":"start"' "$work/ledger")" -eq 1 ] ||
    fail "the step did not run exactly once: $(cat "$work/ledger")"
await "the plan is in the segment" \
    output_has succeeded "$bin/droverstat" -t plan

# The decision can be replayed from its recorded input.
"$ctl" why "$id" | finds 'make the same decision' ||
    fail "$("$ctl" why "$id")"
"$ctl" -j why "$id" | jq -e '.now.same and
    .input.rows.fault[0].target == "n1/llama"' >/dev/null ||
    fail "$("$ctl" -j why "$id")"
fault=$("$ctl" -j plan "P$id" | jq '.plans[0].fault')
"$ctl" why "F$fault" | finds 'make the same decision' ||
    fail "$("$ctl" why "F$fault" 2>&1)"
"$ctl" why 1 2>/dev/null && fail "why accepted an unknown plan"
"$ctl" why ../state.db 2>/dev/null && fail "why accepted a file path"
# Hide the recorded input, which a different leader would not have.
mv "$work/state/inputs" "$work/inputs"
for name in "$id" "F$fault"; do
	output=$("$ctl" why "$name" 2>&1) &&
	    fail "why succeeded without its input file"
	[[ $output = *'only the leader that made the decision'* ]] || fail "$output"
done
mv "$work/inputs" "$work/state/inputs"
"$ctl" policy | finds '^crashes applies to: backend.crash$' ||
    fail "$("$ctl" policy)"

# A plan that does not help is rolled back, and the fault is escalated.
touch "$work/broken-llama"
crash llama
proposed
"$ctl" approve "$id" -r "try it" >/dev/null || fail approve
echo "plan.approve plan/$id" >>"$work/acked"
await "the plan is rolled back" crash_plan '.state == "rolled-back"'
"$ctl" -j plan "$id" | jq -e '[.steps[] | select(.undo_of == 1)][0].state ==
    "done"' >/dev/null || fail "the steps were not undone: $("$ctl" plan "$id")"
await "the fault is escalated" fault backend.crash '.state == "escalated"'
await "the notification" grep -q 'fault .* escalated' "$work/told"

# After a manual repair, the detector clears the fault.
rm "$work/broken-llama"
start backend "$work/llama"
await "the fault is cleared" fault backend.crash '.state == "cleared"'

# A rejection is recorded with its reason.
kill -KILL "$last"
crash llama || true
proposed
"$ctl" reject "$id" -r "we wait for the new card" >/dev/null || fail reject
echo "plan.reject plan/$id" >>"$work/acked"
crash_plan '.state == "rejected"' || fail "$("$ctl" plans --ended)"
"$ctl" audit --object "plan/$id" | finds 'we wait for the new card' ||
    fail "$("$ctl" audit --object "plan/$id")"
finish

# Check the invariants, and check that the checker detects violations.
check --acked "$work/acked" --ended
"$DROVER_SOURCE/tests/check/mutants" "$work/state/state.db" "$work/ledger" \
    >"$work/mutants.log" || fail "$(cat "$work/mutants.log")"

# Kill the effector and the core while a plan runs.  The plan continues, and no
# step starts twice.
sed -i 's/    allow: backend.restart/&\n    stage: auto/' "$work/drover.conf"
rm -rf "$work/state" "$work/ledger"
mkdir -m 0700 "$work/state"
launch
await "the backend is up" has_started llama
for who in drover-effector drover-core; do
	before=$(grep -c '"what":"start"' "$work/ledger" || true)
	crash llama
	await "an effect begins" eval \
	    "[ \$(grep -c '\"what\":\"start\"' '$work/ledger') -gt $before ]"
	pkill -KILL -P "$droverd" -x "$who"
	await_within 100 "the plan succeeds" crash_plan '.state == "succeeded"'
	await "the backend is up" backend_is up
done
# A stopped server has no requests that could fail.  A canary detects it, and a
# restart repairs it.
sed -i 's/class: backend.crash/class: "backend.*"/' "$work/drover.conf"
"$ctl" config reload >"$work/reload.log"
signal_backend STOP llama
await_within 120 "the stopped backend is restarted" plan \
    '.state == "succeeded"' backend.stuck
await "the backend is up" backend_is up

starts=$(grep '"what":"start"' "$work/ledger" | jq -c \
    '[.plan, .step, .attempt]' | sort | uniq -d)
[ -z "$starts" ] || fail "a step began twice: $starts"
finish
signal_backend 0 llama ||
    fail "the backend exited with droverd: $(tail -n 5 "$work/droverd.log")"
check --ended
