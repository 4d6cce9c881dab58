#!/bin/bash
# Reload the configuration of a real droverd.  Check the reported changes,
# confirmation, rollback without confirmation, and settings that override the
# file.
. "$(dirname "$0")/../lib/library.sh"
allow_crash KILL core
set -o pipefail
command -v curl >/dev/null || skip "curl is not installed"
command -v jq >/dev/null || skip "jq is not installed"

ask() {
	local path=$1
	shift
	curl -sS --max-time 30 --unix-socket "$work/run/core.sock" "$@" \
	    "http://drover/api/v1/$path"
}
act() {
	local method=$1 path=$2 body=${3:-{\}}
	ask "$path" -X "$method" -H 'Content-Type: application/json' \
	    -d "$body"
}
number() {
	act "$@" | jq -r .reply.number
}
in_force() {
	ask config | jq -r .text | finds "^ *interval: $1"
}
ready() {
	ask cluster/status | jq -e '.state.nodes == 1'
}
told() {
	ask 'events?limit=1000' | jq -e --arg kind "$1" \
	    '.events[] | select(.kind == $kind)'
}
# Succeed if the audit log has a reload with that text by that actor.
recorded() {
	ask 'audit?limit=100' | jq -e --arg after "$1" --arg actor "$2" \
	    '.audit[] | select(.verb == "config.reload" and
	    (.new | startswith($after)) and (.actor | startswith($actor)))'
}
configure() {
	printf '%s\n' "$@" >"$work/drover.conf"
}
launch() {
	start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
	    -f "$work/drover.conf"
	droverd=$last
	await "the shared state is available" ready
}
core_pid() {
	ask processes | jq -e '.processes[] | select(.name == "core") | .pid'
}
me=$(id -un)

mkdir -m 0700 "$work/run" "$work/state"
configure 'collect:' '  interval: 150ms'
launch

# Preview a reload, and then apply it.
configure 'collect:' '  interval: 250ms' 'node:' '  name: other'
act POST config/reload '{"preview":true}' | jq -e '.reply.number == 1003 and
    .changed == 2 and .for_restart == 1 and (.changes[] | select(.path ==
    "collect.interval") | .old == "150ms" and .new == "250ms" and .live)' \
    >/dev/null ||
    fail "wrong preview: $(act POST config/reload '{"preview":true}')"
in_force 150ms || fail "a preview changed something"
act POST config/reload >"$work/out"
jq -e '.reply.number == 1000 and .apply_us >= 0' "$work/out" \
    >/dev/null || fail "reload failed: $(cat "$work/out")"
in_force 250ms || fail "the change is not in effect"
await "the reload is in the audit log" recorded "2 changes, 1 pending \
restart: node.name: '' -> other, collect.interval: 150ms -> 250ms" "$me"
await "the parent logs the reload" \
    grep -q 'droverd.*core: configuration reloaded' \
    "$work/droverd.log"
configure 'collect:' '  interval: 260ms'
kill -HUP "$droverd"
await "SIGHUP is in the audit log" recorded '1 change' drover/

# A file with errors.
configure 'collect:' '  interval: soon'
act POST config/reload >"$work/out"
jq -e '.reply.number == 4011 and .errors[0].line == 2 and
    (.errors[0].text | contains("allowed"))' "$work/out" >/dev/null ||
    fail "wrong error for an invalid file: $(cat "$work/out")"
in_force 260ms || fail "an invalid file changed something"

# The change is confirmed in time.
configure 'collect:' '  interval: 300ms'
[ "$(number POST config/confirm)" = 3016 ] ||
    fail "wrong reply with nothing to confirm"
act POST config/reload '{"confirm_seconds":60}' >"$work/out"
jq -e '.reply.number == 1002 and .confirm_by > 0' "$work/out" >/dev/null ||
    fail "the reload does not await confirmation: $(cat "$work/out")"
ask config | jq -e '.confirm_by > 0' >/dev/null ||
    fail "the pending confirmation is not shown"
[ "$(number POST config/reload)" = 3017 ] ||
    fail "a second reload was not refused"
[ "$(number POST config/confirm)" = 1000 ] || fail "cannot confirm the reload"
ask config | jq -e '.confirm_by == null' >/dev/null ||
    fail "the confirmation is still shown as pending"
in_force 300ms || fail "the confirmed change is not in effect"

# The change is not confirmed in time.
configure 'collect:' '  interval: 350ms'
[ "$(number POST config/reload '{"confirm_seconds":0.3}')" = 1002 ] ||
    fail "the reload does not await confirmation"
await_within 10 "the change is rolled back" in_force 300ms
await "the event is reported" told config.unconfirmed
await "the audit log has the entry" \
    recorded "the change was not confirmed" drover/

# An unconfirmed change is also rolled back if the core or droverd is killed.
[ "$(number POST config/reload '{"confirm_seconds":600}')" = 1002 ] ||
    fail "the reload does not await confirmation"
in_force 350ms || fail "the change is not in effect"
core=$(core_pid)
kill -KILL "$core"
other() {
	pid=$(core_pid) && [ "$pid" != "$core" ]
}
await "a new core" other
await "the new core's state" ready
in_force 300ms || fail "a restarted core applied an unconfirmed change"
kill -KILL "$droverd"
await "droverd has exited" gone "$droverd"
launch
in_force 300ms || fail "droverd started with an unconfirmed change"
told config.unconfirmed >/dev/null ||
    fail "the unconfirmed change is not reported at startup"
kill -HUP "$droverd"
await "the change applies after an explicit reload" in_force 350ms

# A cluster-wide setting overrides the file and survives a restart.
timeout_is() {
	output_has "^$1 " "$bin/droverctl" -d "$work/run" config get checks.timeout
}
[ "$(number PUT config/checks.timeout '{"value":"soon"}')" = 4002 ] ||
    fail "an invalid value was not refused"
[ "$(number PUT config/node.name '{"value":"x"}')" = 3018 ] ||
    fail "a setting that needs a restart was not refused"
act PUT config/checks.timeout '{"value":"40s","reason":"slow disks"}' |
    jq -e '.reply.number == 1000' >/dev/null || fail "cannot set the parameter"
await "the setting is in effect" timeout_is 40s
kill -TERM "$droverd"
await "droverd exits" gone "$droverd"
launch
await "the setting is kept" timeout_is 40s
[ "$(number DELETE config/checks.timeout)" = 1000 ] ||
    fail "cannot unset the parameter"
await "the default applies again" timeout_is 30s

# Applying a change takes less than 10 ms.  apply_us is wall-clock time, and
# preemption can only add to it, so the best of several reloads counts.
applies_quickly() {
	configure 'collect:' "  interval: $((++interval))ms"
	act POST config/reload | tee "$work/reload.log" |
	    jq -e '.reply.number == 1000 and .changed > 0 and .apply_us < 10000'
}
interval=350
await_within 30 "a reload that is applied in less than 10 ms" applies_quickly
