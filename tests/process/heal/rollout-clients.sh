#!/bin/bash
# A backend passes its check, but fails its clients while the next one is being
# upgraded.  The rollout stops and alerts.  One command then undoes it without a
# confirmation, although the broken backend has the last replica.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
time_scale 10

hook() {
	printf '#!/bin/sh\necho "%s $4" >>%s\n%s\n' "$1" "$work/calls" "$2" \
	    >"$work/hooks/backend.$1"
	chmod 0700 "$work/hooks/backend.$1"
}

a=$(free_port) b=$(free_port)
mock aaaa "$a"
mock bbbb "$b"
second=$last
mkdir -m 0700 "$work/hooks"
hook restart :
hook upgrade "[ \$4 = n1/a ] ||
    until [ -e $work/go ] || [ ! -d $work ]; do sleep 0.1; done"
hook downgrade "[ \$4 = n1/b ] ||
    curl -sf --noproxy '*' 127.0.0.1:$a/mock/good"
printf '#!/bin/sh\ncat >>%s\n' "$work/alerts" | install /dev/stdin "$work/alert"
router=$(router_of n1 | cut -d : -f 2)
routers=yes configure n1 "healing: {hooks: $work/hooks}" 'backends:' \
    "  - {name: a, url: \"http://127.0.0.1:$a\"}" \
    "  - {name: b, url: \"http://127.0.0.1:$b\"}" 'notify:' \
    "  - {name: log, class: rollout.*, command: $work/alert}"
run_node n1
await "both replicas" has n1 models \
    '[.models[] | select(.state == "loaded")] | length == 2'
await "the feature level" has n1 cluster/status '.state.feature_level >= 22'
await "the hooks" has n1 nodes '.nodes[0].upgrade_hooks == "yes"'
no_match "unknown fault class" "$work/n1.log" || fail "the class is unknown"
await "the router" answers "$router"
start_load clients -r 5 "$router"

ctl n1 -t 200 rollout all --to 2.5 --tolerance 99 -r test -w \
    >"$work/rollout.log" 2>&1 &
command=$!
started="$started $command"
await_within 100 "the second upgrade" grep -q 'upgrade n1/b' "$work/calls"
id=$(ask n1 rollouts | jq '.rollouts[0].series')
behave "$a" fail
await "the stop" has n1 rollouts '.rollouts[1].state == "rolling-back"'
await "the alert" grep -q "rollout R$id to version 2.5 has stopped.*n1/a" \
    "$work/alerts"
touch "$work/go"
status=0
wait "$command" || status=$?
[ "$status" -eq 3 ] || fail "the rollout exits with $status"
grep -q "droverctl rollback R$id" "$work/rollout.log" || fail "no advice"

echo "the undo of a broken last replica needs no confirmation"
kill "$second"
await "the loss of n1/b" has n1 backends '.backends[1].state == "down"'
await "the fault" has n1 faults 'any(.faults[]; .target == "n1/a" and
    (.class | IN("model.failing", "backend.crash")) and .state != "suspected")'
ctl n1 rollback "R$id" -r test </dev/null || fail "the undo is refused"
await_within 100 "the undo" has n1 rollouts \
    '.rollouts | map(.state) == ["rolled-back", "rolled-back"]'
[ "$(grep grade "$work/calls" | xargs)" = \
    "upgrade n1/a upgrade n1/b downgrade n1/b downgrade n1/a" ] ||
    fail "$(cat "$work/calls")"
stop_load clients
await "service" answers "$router"
[ "$(grep -o '"what": *"open"' "$work/alerts" | wc -l)" -eq 1 ] ||
    fail "not one alert: $(cat "$work/alerts")"
