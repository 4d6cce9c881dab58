#!/bin/bash
# Plans that change a unit do not take the GPUs from a container unannounced.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/gpu-container-library.sh"
time_scale 4

drop_ins=/etc/systemd/system/ollama.service.d

# set_slots COUNT: the real Ollama cannot load a model with more than 256.
set_slots() {
	put n1 $drop_ins/override.conf '[Service]' \
	    "Environment=OLLAMA_NUM_PARALLEL=$1"
	on n1 systemctl daemon-reload
	run_legacy_container legacy
	on n1 systemctl restart ollama
}

runs_with() {
	on n1 grep -qzx "OLLAMA_NUM_PARALLEL=$1" \
	    "/proc/$(property n1 ollama MainPID)/environ"
}

# is_offered TEXT: set $plan if a restore with this text awaits approval.
is_offered() {
	local filter=".plans[] | select(.strategy == \"settings.restore\" and
	    .state == \"proposed\" and (.reason | contains(\"$1\"))) | .id"
	! generate n1 5 || fail "the server works"
	has n1 plans "$filter" && plan=$(jq -r "$filter" "$work/response.log")
}

has_restarted() {
	has n1 'plans?ended=yes' "[.plans[] | select(.state == \"succeeded\" and
	    .strategy == \"backend.restart\")] | length == $1"
}

add_gpu_machine
install_ollama n1
set_slots 1
put n1 /etc/drover/drover.conf \
    'policies: [{name: all, allow: "settings.restore"}]'
install_drover n1
await "the first response" generate n1
await "the record" on n1 grep -q '"working"' \
    /var/lib/drover/working/ollama.json
await "the obstacle to tuning" \
    on n1 test -e /var/lib/drover/owners/ollama.exposed

echo "a restore warns before its approval, and names the loss afterwards"
set_slots 300
await_within 120 "the warning" \
    is_offered 'takes the GPUs from the container legacy'
has_gpu legacy || fail "the GPU was lost before the approval"
approve n1
! has_gpu legacy || fail "the warning was wrong"
on n1 droverctl -j plan "$plan" >"$work/plan.log"
finds 'took the GPUs from legacy (run podman restart legacy' "$work/plan.log" ||
    fail "the result does not name the container"

echo "the expiry of restored settings postpones its reload"
# droverd would run the check before the container is back.
on n1 systemctl stop droverd
set_slots 2
has_gpu legacy || fail "the expiry took the GPU"
await "the postponement" \
    output_has postponed on n1 journalctl -u drover-restore-ollama
on n1 sh -c 'systemctl daemon-reload; systemctl restart ollama'
await "the operator's value" runs_with 2

echo "a rollback postpones its reload"
on n1 systemctl start droverd
await "a response with that value" generate n1
set_slots 301
await_within 120 "the second offer" is_offered 'takes the GPUs'
approve n1
run_legacy_container legacy
on n1 droverctl rollback "$plan" --force "$plan" -r test >"$work/rollback.log"
await "the rollback" has n1 'plans?ended=yes' \
    ".plans | any(.id == $plan and .state == \"rolled-back\")"
has_gpu legacy || fail "the rollback took the GPU"
output_has 'until systemd is reloaded' on n1 droverctl -j plan "$plan" ||
    fail "the result does not mention the reload"
on n1 systemctl stop droverd
set_slots 2

echo "a restart reloads neither for unchanged values, nor if that does harm"
put n1 /etc/drover/drover.conf 'policies: []'
on n1 podman rm -f legacy >/dev/null
on n1 systemctl start droverd
await "the owner" backend_is n1 ollama '.repair == "unit"'
restart() {
	on n1 droverctl restart n1/ollama --force n1/ollama -r test \
	    >"$work/restart.log"
	await "restart $1" has_restarted "$1"
}
restart 1
echo 'kept slots=4' >>"$work/n1/root/var/lib/drover/tuning/ollama"
restart 2
runs_with 4 || fail "the kept value was not applied"
reloads=$(count_reloads)
restart 3
run_legacy_container legacy
sed -i '/^kept/s/4/3/' "$work/n1/root/var/lib/drover/tuning/ollama"
restart 4
[ "$(count_reloads)" = "$reloads" ] && has_gpu legacy ||
    fail "a restart has reloaded systemd"
