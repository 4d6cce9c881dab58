# Functions for the tests of the trial that is offered to a discovered Ollama on
# the machine n1.  Source this file after machine-library.sh.

# configure_offer [LINE...]: use short measurement windows, let a policy
# approve trials, and log every notification.  No backend is listed.
configure_offer() {
	put n1 /usr/local/bin/record '#!/bin/sh' \
	    '{ env; cat; } | logger -t notified'
	chmod +x "$work/n1/root/usr/local/bin/record"
	put n1 /etc/drover/drover.conf "$@" \
	    'policies: [{name: tune, class: "tune.*", stage: auto}]' \
	    'healing: {notify: /usr/local/bin/record}' \
	    'notify: [{name: all, severity: info, delay: 0s,' \
	    '  command: /usr/local/bin/record}]' 'fault_tolerance:' \
	    '  self_healing: {healing_interval: 10s, monitoring_interval: 1s}' \
	    '  predictive_detection: {prediction_interval: 10s}' \
	    '  config_adaptation: {interval: 100s}'
}

has_slots() {
	on n1 grep -qzx "OLLAMA_NUM_PARALLEL=$1" \
	    "/proc/$(property n1 ollama MainPID)/environ"
}

# offer_is FILTER: succeed if there is exactly one trial, and it matches.  The
# trials are saved in trials.log.
offer_is() {
	local path
	for path in plans 'plans?ended=yes'; do
		has n1 "$path" true && cat "$work/response.log"
	done | jq -s '[.[].plans[] | select(.class == "tune.trial")] |
	    unique_by(.id)' >"$work/trials.log"
	jq -e "length == 1 and (.[0] | $1)" "$work/trials.log" >/dev/null
}

# await_offer SECONDS: wait for the offer, and set $plan to its ID.
await_offer() {
	await_within "$1" "the offer" offer_is true
	offer_is '.state == "proposed" and .mode == "manual" and
	    .device == "slots=2"' || fail "the offer does not await approval"
	plan=$(jq -r '.[0].id' "$work/trials.log")
	on n1 droverctl plan "$plan"
}

# await_verdict SECONDS: wait for the end of the trial, and check that the server
# and its unit agree with the result.
await_verdict() {
	await_within "$1" "the trial to end" offer_is \
	    '.state | test("succeeded|rolled|failed|superseded|expired")'
	jq -r '.[0].end_reason' "$work/trials.log"
	offer_is '.end_reason | contains("tokens per second")' ||
	    fail "the trial was not measured"
	if offer_is '.state == "succeeded"'; then
		has_slots 2 || fail "the server does not use the kept value"
		output_has zz-drover-kept on n1 systemctl cat ollama ||
		    fail "the value would not survive a reboot"
	else
		check_undone
	fi
}

check_undone() {
	! has_slots 2 && output_lacks zz-drover on n1 systemctl cat ollama ||
	    fail "the rollback did not remove the value"
}

check_offered_once() {
	offer_is true || fail "the trial was offered again"
	output_lacks -E 'tune\.|backend\.crash|model\.unavailable' \
	    on n1 journalctl -q -t notified ||
	    fail "the trial caused a notification"
	on n1 droverctl notify test >"$work/notify.log"
	await "a test notification, which shows that others would be logged" \
	    output_has notified on n1 journalctl -q -t notified
}
