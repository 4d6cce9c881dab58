#!/bin/bash
# Restarts, rollouts, drills and tuning work on a real Ollama whose unit is not
# configured.  A rollback and uninstallation remove the tuned values.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
time_scale 4

is_newer() {
	[ "$(property n1 ollama MainPID)" -gt "$1" ]
}

# replaces VERB ARGUMENT...: the command succeeds and replaces the server.
replaces() {
	local before
	await_within 120 "a response before $1" generate n1
	await_within 120 "calm before $1" is_calm n1
	await "the model" backend_is n1 ollama '.models_loaded == 1'
	before=$(property n1 ollama MainPID)
	on n1 droverctl "$@" -r test -y --force n1/ollama >"$work/ctl.log" 2>&1
	await_within 120 "$1 to replace the server" is_newer "$before"
	await_within 120 "$1 to end" is_calm n1
}

# step OPERATION SETTING: run a step of a tuning plan in droverd's file system.
step() {
	on n1 nsenter -m -t "$(property n1 droverd MainPID)" \
	    /opt/drover/libexec/drover/drover-effector --act /var/lib/drover \
	    /etc/drover/drover.conf "$1" n1 1.1.1 1 n1/ollama "$2" 0 \
	    >"$work/step.log" 2>&1
}

expect_slots() {
	await "$1 slots $2" eval "on n1 grep -zx OLLAMA_NUM_PARALLEL=$1" \
	    '/proc/$(property n1 ollama MainPID)/environ'
}

has_drop_in() {
	output_has drover on n1 systemctl cat ollama
}

lacks_drop_in() {
	output_lacks drover on n1 systemctl cat ollama
}

add_machine n1
put n1 /etc/systemd/system/ollama.service.d/override.conf '[Service]' \
    Environment=OLLAMA_NUM_PARALLEL=2 EnvironmentFile=-/etc/ollama
install_ollama n1
install_drover n1
configure n1 'policies: [{name: all, class: "backend.*", stage: auto}]'
await "the owner" backend_is n1 ollama '.repair == "unit"'
replaces restart n1/ollama
replaces rollout n1/ollama --tolerance 90 --wait
replaces drill n1/ollama kill --wait
replaces drill n1/ollama freeze --wait

listed=('backends:' '  - {name: ollama, url: "http://127.0.0.1:11434",'
    '     kind: ollama, tune: [slots]}')
configure n1 "${listed[@]}"
step tune.try slots=3
expect_slots 3 "during the trial"
step tune.undo slots=3
expect_slots 2 "after the rollback"
lacks_drop_in || fail "the rollback left a drop-in"

put n1 /etc/ollama OLLAMA_NUM_PARALLEL=2
! step tune.try slots=3 && grep -q overrides "$work/step.log" &&
    lacks_drop_in || fail "a trial without effect was accepted"
on n1 rm /etc/ollama

step tune.try slots=3
step tune.keep slots=3
step tune.try slots=4
expect_slots 4 "during the second trial"
reboot_machine n1
expect_slots 3 "after the reboot"
await "the boot to be reported" output_has 'n1 was shut down or rebooted' \
    on n1 droverctl report
has_drop_in || fail "there is no drop-in"
on n1 /opt/drover/uninstall >"$work/uninstall.log" 2>&1
lacks_drop_in || fail "uninstallation left a drop-in"
on n1 systemctl restart ollama
expect_slots 2 "after uninstallation"
