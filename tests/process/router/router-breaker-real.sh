#!/bin/bash
# A model file on one of two real Ollamas is corrupted, and later deleted, while
# the probes still succeed.  All requests go to the other Ollama until the file
# is restored and a trial request succeeds.  No client sees an error.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

command -v jq >/dev/null || skip "jq is not installed"
real_install
real_start ollama 0
good=$real_url
real_start ollama 0 "OLLAMA_MODELS=$work/other-models"
blob=$(find "$work/other-models/blobs" -size +100k)
cp "$blob" "$work/whole"
# The scrub would find the damage and divert the requests before the breaker.
router_run 'scrub:' '  interval: 0s' 'backends:' \
    '  - name: good' "    url: $good" \
    '  - name: bad' "    url: $real_url" \
    'routes:' '  - model: tiny' '    policy: round-robin'

# asked FIRST LAST: send distinct requests and print their statuses.
asked() {
	local i
	for i in $(seq "$1" "$2"); do
		curl -sS --max-time 30 -o "$work/answer" -w '%{http_code}\n' \
		    "$router/api/generate" -d "{\"model\": \"tiny\",
		    \"prompt\": \"$i times\", \"options\": {\"num_predict\": 2}}"
	done
}
# shown TABLE FILTER: succeed if a row of the table matches.
shown() {
	"$bin/droverstat" -d "$work/run" -j -t "$1" |
	    jq -e "[.tables.$1[] | select($2)] | length > 0" >/dev/null
}
# Succeed once both backends are up and the router has a route to each.
both_are_up() {
	! shown backend '.state != "up"' && shown route '.backend == "bad"' &&
	    shown route '.backend == "good"'
}
# is STATE: send five more requests and check the state of the breaker.
is() {
	asked $((count += 5)) $((count + 4)) >>"$work/statuses"
	shown route ".backend == \"bad\" and .breaker == \"$1\""
}
count_reloads() {
	grep -c 'core.*config\.reload' "$work/droverd.log" || true
}
# reconfigure POLICY CANARY_INTERVAL
reconfigure() {
	local reloads
	reloads=$(count_reloads)
	sed -i -e "s/policy: .*/policy: $1/" -e '/canary_interval/d' \
	    -e "s/^backend:$/&\n  canary_interval: $2/" "$work/drover.conf"
	kill -HUP "$droverd"
	await 'the reload' output_has "^$((reloads + 1))$" count_reloads
}
# without COMMAND...: damage the file with COMMAND, and check the failure and
# the recovery.
without() {
	# The backend must get requests until it has failed often enough.  The
	# policy auto can prefer the other one, and a failed canary diverts all.
	reconfigure round-robin 0s
	"$@"
	await 'its breaker to open' is open
	reconfigure auto 1m
	await 'the fault' shown fault '.target == "n1/bad" and
	    .class == "backend.crash" and .state != "cleared"'
	cp "$work/whole" "$blob"
	await 'its breaker to close' is closed
	await_within 40 'the fault to end' shown fault '.target == "n1/bad" and
	    (.state == "cleared" or .state == "resolved" or
	    .state == "closed")'
}
await 'both to be up' both_are_up
count=1000
without truncate -s 1000 "$blob"
without rm "$blob"
no_match -v 200 "$work/statuses" || fail 'some clients got an error'
