#!/bin/bash
# Bad settings break the real Ollama in its unit.  drover names them, restores
# the last working ones after one approval, and yields to the operator's edits.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
time_scale 4

drop_ins=/etc/systemd/system/ollama.service.d
own_unit=/etc/systemd/system/drover-restore-ollama.service
secret=hunter2
# The engine accepts at most 256 slots, but only fails when it loads a model.
bad=OLLAMA_NUM_PARALLEL=300

# edit LINE...: replace the operator's drop-in, and restart the server.
edit() {
	put n1 $drop_ins/override.conf '[Service]' "$@"
	on n1 sh -c 'systemctl daemon-reload; systemctl restart ollama || true'
}

runs_with() {
	on n1 grep -qzx "$1" "/proc/$(property n1 ollama MainPID)/environ"
}

# is_recorded SLOTS: the running server, which has this value, is on record as
# working.  The core can miss a server that is replaced within a second.
is_recorded() {
	on n1 cat /var/lib/drover/working/ollama.json | jq -e ".working.id ==
	    .seen[-1].id and
	    .working.process[\"v:OLLAMA_NUM_PARALLEL\"].value == \"$1\"" \
	    >/dev/null
}

lacks_drop_in() {
	output_lacks zz-drover-restore on n1 systemctl cat ollama
}

# is_reported TEXT: a fault shows the restored settings.
is_reported() {
	has n1 faults ".faults | any(.class == \"settings.restored\" and
	    .state != \"cleared\" and .state != \"resolved\" and
	    (.text | contains(\"$1\")))"
}

is_not_reported() {
	! is_reported ''
}

# Send a request, and set $plan if a restore for this reason awaits approval.
is_offered() {
	local filter=".plans[] | select(.strategy == \"settings.restore\" and
	    .state == \"proposed\" and (.reason | contains(\"$1\"))) | .id"
	! generate n1 5 || fail "the server works despite \"$1\""
	local root=/proc/${init_of[n1]}/root
	api_request "$root/run/drover/core.sock" 10 GET faults \
	    >"$work/faults.log"
	has n1 plans "$filter" && plan=$(jq -r "$filter" "$work/response.log")
}

restore() {
	await_within 120 "the offer for \"$1\"" is_offered "$1"
	on n1 droverctl plan "$plan" >>"$work/plans.log"
	approve n1
	await "service after the approval" generate n1
}

# List the files and links below /etc/systemd, with their contents or targets.
list_systemd() {
	on n1 find /etc/systemd -type f -exec cksum {} + -o \
	    -type l -printf '%p -> %l\n' | sort
}

add_machine n1
install_ollama n1
edit Environment=OLLAMA_NUM_PARALLEL=1
put n1 /etc/drover/drover.conf \
    'policies: [{name: all, stage: auto, auto_below: 59,' \
    '  allow: settings.restore}]'
install_drover n1
await "the first response" generate n1
await "the record" on n1 grep -q '"working"' \
    /var/lib/drover/working/ollama.json

# The record survives a restart of droverd, and the policy cannot approve.
on n1 systemctl stop droverd
edit "Environment=$bad HF_TOKEN=$secret"
on n1 systemctl start droverd
list_systemd >"$work/before.log"
await_within 120 "the offer" is_offered "(now 300)"
output_has OLLAMA_NUM_PARALLEL on n1 env COLUMNS=80 LINES=24 drover --once ||
    fail "the first screen does not name the setting"
restore "OLLAMA_NUM_PARALLEL=1 (now 300)"
list_systemd | comm -3 "$work/before.log" - >"$work/written.log"
finds zz-drover-restore "$work/written.log" || fail "no drop-in was listed"
no_match -Ev " ($drop_ins/zz-drover-restore\.[a-z]+|$own_unit)\$" \
    "$work/written.log" || fail "the plan changed other files"
finds "OLLAMA_NUM_PARALLEL changed from 1 to 300 at" "$work/plans.log" ||
    fail "the plan does not show the change"
runs_with OLLAMA_NUM_PARALLEL=1 && runs_with "HF_TOKEN=$secret" ||
    fail "not only the listed setting was restored"
on n1 grep -q "$bad" $drop_ins/override.conf || fail "the unit was edited"
await "the report" is_reported OLLAMA_NUM_PARALLEL=1
! on n1 grep -rqs $secret /var/lib/drover /run/drover "$drop_ins"/zz-* &&
    output_lacks $secret on n1 journalctl -u droverd || fail "a secret leaked"

on n1 droverctl rollback "$plan" --force "$plan" -r test >"$work/rollback.log"
await "the rollback" has n1 'plans?ended=yes' \
    ".plans | any(.id == $plan and .state == \"rolled-back\")"
await "the unit's own value" runs_with "$bad"
lacks_drop_in || fail "the rollback left the drop-in"
list_systemd | diff "$work/before.log" - || fail "the rollback left changes"
await_within 30 "the end of the report" is_not_reported
edit Environment=OLLAMA_NUM_PARALLEL=1
await "the operator's repair" generate n1
await "the record of the repair" is_recorded 1

# An environment file overrides every Environment line.
put n1 /etc/ollama.env "$bad"
edit Environment=OLLAMA_NUM_PARALLEL=1 'EnvironmentFile=/etc/ollama*.env'
restore "OLLAMA_NUM_PARALLEL=1 (now 300)"
put n1 /etc/ollama.env "$bad" OLLAMA_KEEP_ALIVE=9m
reboot_machine n1
await "service after another edit and a reboot" generate n1
runs_with OLLAMA_KEEP_ALIVE=9m || fail "another setting was masked"

# An edit takes effect at the very next start, even without droverd.
on n1 systemctl stop droverd
put n1 /etc/ollama.env OLLAMA_NUM_PARALLEL=2
on n1 systemctl restart ollama
await "the operator's value" runs_with OLLAMA_NUM_PARALLEL=2
lacks_drop_in || fail "the edit left the drop-in"
on n1 systemctl start droverd
await "service with the operator's value" generate n1
await "the record of the operator's value" is_recorded 2

# With this limit, the server does not start at all.
edit EnvironmentFile=/etc/ollama.env LimitNOFILE=4
await_within 120 "the offer for the limit" is_offered "(now 4)"
# A further edit needs a new plan, which names that setting too.
outdated=$plan
edit EnvironmentFile=/etc/ollama.env LimitNOFILE=4 TasksMax=200
restore "(now 200)"
has n1 'plans?ended=yes' \
    ".plans | any(.id == $outdated and .state == \"superseded\")" ||
    fail "the outdated plan was not replaced"
output_has 'TasksMax=.*(now 200)' on n1 droverctl audit --json ||
    fail "the audit log does not name the setting"
output_has 'settings.restore of [^ ]* offer=' on n1 droverctl audit --json ||
    fail "the step has no digest"

# Only the effector can see a hook in this directory.
on n1 mkdir -m 0700 /etc/drover/hooks
on n1 install /bin/true /etc/drover/hooks/backend.restart
await "the hook" output_has hook on n1 droverstat -t backend -c repair

on n1 /opt/drover/uninstall >"$work/uninstall.log" 2>&1
[ -z "$(on n1 find /etc/systemd/system -name '*drover-restore*')" ] ||
    fail "uninstallation left files"
