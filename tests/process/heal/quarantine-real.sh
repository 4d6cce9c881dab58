#!/bin/bash
# One of two Ollamas is stopped, and the only available strategy is quarantine.
# It stays quarantined, even after a restart command is configured, until an
# operator restarts it as drover-backend-stuck(7) describes.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/healing-library.sh"
real_install
cleanup_test() {
	real_end
}

real_start ollama 0
one=$real_pid one_port=$real_port one_url=$real_url
real_start ollama 0
# configure TEXT: write the configuration with TEXT after the backend "one".
configure() {
	cat >"$work/drover.conf" <<-END
	node:
	  name: n1
	router:
	  listen: 127.0.0.1:$router
	backend:
	  discover: false
	backends:
	  - name: two
	    url: $real_url
	  - name: one
	    url: $one_url
	$1
	END
}
quarantined() {
	"$ctl" -j backends | jq -e --arg is "$1" '.backends[] |
	    select(.name == "one") | .quarantined == $is' >/dev/null
}
router=$(free_port)
configure 'policies:
  - name: apart
    stage: auto
    allow: quarantine'
launch
await "both backends are up" eval 'backend_is up one && backend_is up two'
for url in "$one_url" "$real_url"; do
	curl -fsS --noproxy '*' -m 60 "$url/api/generate" -o "$work/answer" \
	    -d '{"model":"tiny","prompt":"a","options":{"num_predict":3}}'
done
await "both backends have loaded the model" eval '"$ctl" -j models | jq -e "
    [.models[] | select(.state == \"loaded\")] | length == 2" >/dev/null'
kill -STOP "$one"
await "the backend is quarantined" quarantined yes
await_within 120 "the fault is escalated" \
    fault backend.stuck '.state == "escalated"'
await "the fault names the end of the quarantine" \
    output_has 'quarantined.*droverctl rollback' "$ctl" -j faults
finish

configure "    command: $work/ollama-$one_port"
launch
await "the backend is still quarantined" quarantined yes
"$ctl" restart n1/one -r 'it hangs' >"$work/restart.log" 2>&1 ||
    fail "cannot restart the backend: $(cat "$work/restart.log")"
await_within 120 "the backend is restarted" \
    plan '.state == "succeeded"' '' n1/one
await "the backend table shows the release" quarantined no
finish
