#!/bin/bash
# Restored limits in a user unit: a plan that does not help is rolled back, and
# droverd notices an edit that needs no restart.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
time_scale 4

units=/home/ann/.config/systemd/user

ann_systemctl() {
	on n1 setpriv --reuid ann --regid ann --clear-groups \
	    env XDG_RUNTIME_DIR=/run/user/1000 systemctl --user "$@"
}

# edit LINE...: replace the operator's drop-in.
edit() {
	put n1 $units/ollama.service.d/override.conf '[Service]' "$@"
	on n1 chown -R ann: /home/ann
	ann_systemctl daemon-reload
}

has_drop_in() {
	output_has zz-drover-restore ann_systemctl cat ollama
}

lacks_drop_in() {
	output_lacks zz-drover-restore ann_systemctl cat ollama
}

has_tasks() {
	[ "$(ann_systemctl show -P TasksMax ollama)" = "$1" ]
}

await_offer() {
	local filter='.plans[] | select(.strategy == "settings.restore" and
	    .state == "proposed") | .id'
	await_within 120 "the offer" has n1 plans "$filter"
	plan=$(jq -r "$filter" "$work/response.log")
}

serves() {
	on n1 curl -sf 127.0.0.1:11435/v1/completions -d "$(on n1 curl -sf \
	    127.0.0.1:11435/v1/models |
	    jq -c '{model: .data[0].id, prompt: "a", max_tokens: 4}')"
}

add_machine n1
on n1 groupadd -r drover
on n1 useradd -m -u 1000 -G drover ann
put n1 $units/ollama.service '[Service]' Restart=always RestartSec=1 \
    'ExecStart=/srv/share/mock-backend 11434' TasksMax=100
on n1 chown -R ann: /home/ann
on n1 loginctl enable-linger ann
on n1 systemctl start user@1000
ann_systemctl start ollama
install_drover n1
await "the owner" backend_is n1 ollama '.repair == "unit"'
await "the first response" serves
await "the record" on n1 grep -q '"working"' \
    /var/lib/drover/working/ollama.json

edit LimitNOFILE=3 TasksMax=50
ann_systemctl restart ollama || true
await_offer
approve n1
await "service after the approval" serves
has_drop_in && has_tasks 100 || fail "the limits were not restored"
[ -z "$(on n1 find /home/ann ! -user ann)" ] || fail "root wrote to the home"
edit TasksMax=70
await "the operator's limit" has_tasks 70
lacks_drop_in || fail "the edit left the drop-in"
await "service with the operator's limit" serves

# The command is broken too, and is never restored.
edit LimitNOFILE=3 ExecStart= ExecStart=/bin/false
ann_systemctl restart ollama || true
await_offer
on n1 droverctl approve "$plan" </dev/null >"$work/approve.log" 2>&1
await_within 120 "the rollback" has n1 'plans?ended=yes' \
    ".plans | any(.id == $plan and .state == \"rolled-back\")"
lacks_drop_in || fail "the failed plan left the drop-in"
