#!/bin/bash
# droverd tunes a mock Ollama in a user unit that is not configured, starting
# from the value in the unit's environment.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
time_scale 4

ann_systemctl() {
	on n1 setpriv --reuid ann --regid ann --clear-groups \
	    env XDG_RUNTIME_DIR=/run/user/1000 systemctl --user "$@"
}

has_slots() {
	on n1 grep -qzx "OLLAMA_NUM_PARALLEL=$1" \
	    "/proc/$(ann_systemctl show -P MainPID llm)/environ"
}

lacks_drop_in() {
	output_lacks drover ann_systemctl cat llm
}

cp "$DROVER_BUILD/tests/open-load" "$work/share"
add_machine n1
on n1 groupadd -r drover
on n1 useradd -m -u 1000 -G drover ann
put n1 /home/ann/.config/systemd/user/llm.service '[Service]' \
    Environment=OLLAMA_NUM_PARALLEL=2 \
    'ExecStart=/srv/share/mock-backend -s ${OLLAMA_NUM_PARALLEL} 11434'
on n1 chown -R ann: /home/ann
on n1 loginctl enable-linger ann
on n1 systemctl start user@1000
ann_systemctl start llm
on n1 systemd-run -q /srv/share/mock-backend -s 2 11500
put n1 /etc/drover/drover.conf 'backends:' \
    '  - {name: llm, url: "http://127.0.0.1:11434", kind: ollama, tune: slots}' \
    '  - {name: peer, url: "http://127.0.0.1:11500", kind: ollama}' \
    'policies: [{name: tune, class: "tune.*", stage: auto}]' \
    'collect: {interval: 200ms}' 'fault_tolerance:' \
    '  self_healing: {healing_interval: 10s, monitoring_interval: 1s}' \
    '  predictive_detection: {prediction_interval: 10s}' \
    '  config_adaptation: {interval: 100s}'
install_drover n1
await "the owner" backend_is n1 llm '.repair == "unit"'
on n1 systemd-run -q --unit load /srv/share/open-load -c 16 -t 600 -T 60 -k 4 \
    -g 50 -p /v1/completions -o /dev/null 11435

trial='.plans[] | select(.device == "slots=3")'
await_within 200 "the trial" has n1 plans "$trial | .state == \"verifying\""
has_slots 3 || fail "the trial's value was not applied"
on n1 droverctl rollback "$(jq -r "$trial | .id" "$work/response.log")" \
    -r test >"$work/rollback.log"
on n1 systemctl stop load
await_within 100 "the rollback" has n1 'plans?ended=yes' \
    "$trial | .state == \"rolled-back\""
has_slots 2 && lacks_drop_in || fail "the rollback did not remove the value"

echo 'kept slots=4' >>"$work/n1/root/var/lib/drover/tuning/llm"
on n1 droverctl restart n1/llm -r test -y >"$work/restart.log"
await "the kept value" has_slots 4
on n1 /opt/drover/uninstall >"$work/uninstall.log" 2>&1
lacks_drop_in || fail "uninstallation left a drop-in"
