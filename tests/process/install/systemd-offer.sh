#!/bin/bash
# A discovered mock Ollama without a peer is offered more slots, once and without
# a notification.  No client fails during the trial or its rollback.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/machine-library.sh"
. "$tests/lib/offer-library.sh"

is_tunable() {
	jq -e ".tunable == $1" \
	    "$work/n1/root/var/lib/drover/owners/ollama.json"
}

# run_mock LINE...: restart the server with these lines in its unit.  The pause
# lets droverd see that it is down.
run_mock() {
	put n1 /etc/systemd/system/ollama.service '[Service]' \
	    'ExecStartPre=sleep 1' "$@"
	on n1 systemctl daemon-reload
	on n1 systemctl restart ollama
}

start_load() {
	on n1 rm -f /srv/stop
	start load on n1 /srv/share/open-load -c 4 -e /srv/stop -T 120 -k 4 \
	    -g 25 11435
	load=$last
}

end_load() {
	on n1 touch /srv/stop
	wait "$load" && jq -e '.asked > 0 and .answered == .asked' \
	    "$work/load.log" >/dev/null || fail "requests were lost"
}

# Front ends also list the models, and must not see them disappear.
list_models() {
	while [ ! -e "$work/listed" ]; do
		output_has mock:latest on n1 curl -s 127.0.0.1:11435/api/tags ||
		    return
		sleep 0.3
	done
}

cp "$DROVER_BUILD/tests/open-load" "$work/share"
add_machine n1
server='/srv/share/mock-backend -c -s ${OLLAMA_NUM_PARALLEL} 11434'
put n1 /etc/default/ollama OLLAMA_NUM_PARALLEL=1
run_mock EnvironmentFile=/etc/default/ollama "ExecStart=$server"
configure_offer 'collect: {interval: 200ms}'
install_drover n1
await "a unit whose file overrides drop-ins" is_tunable false
run_mock Environment=OLLAMA_NUM_PARALLEL=1 "ExecStart=$server"
await "a tunable unit" is_tunable true
await "the server" backend_is n1 ollama '.state == "up"'
await "the router" on n1 curl -sf 127.0.0.1:11435/v1/completions \
    -d '{"model": "mock", "prompt": "a", "max_tokens": 1}'

start_load
await_offer 200
end_load
has_slots 1 || fail "the server was changed without approval"

# The offer outlasts the load and droverd, and the trial waits for new load.
on n1 systemctl restart droverd
await "droverd" backend_is n1 ollama '.repair == "unit"'
await "the approval" on n1 droverctl approve "$plan" </dev/null
start_load
start lister list_models
lister=$last
await_verdict 200
offer_is '.state == "succeeded"' || fail "twice the throughput was not kept"

on n1 droverctl rollback "$plan" --force "$plan" -r test >"$work/rollback.log"
await_within 100 "the rollback" offer_is '.state == "rolled-back"'
check_undone
end_load
touch "$work/listed"
wait "$lister" || fail "the model was missing from the list"
check_offered_once
