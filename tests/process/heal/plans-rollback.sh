#!/bin/bash
# Two upgrades are rolled back with one command.  The second waits for its turn,
# and then for a confirmation, because the first backend has failed meanwhile.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/console-library.sh"
time_scale 10

# said STATUS PATTERN VERB...: run droverctl, and check its status and output.
said() {
	local status=0
	ctl n1 -t 200 "${@:3}" >"$work/said" 2>&1 </dev/null || status=$?
	cat "$work/said"
	[ "$status" -eq "$1" ] || fail "${*:3}: status $status, not $1"
	grep -q -- "$2" "$work/said" || fail "${*:3}: no $2"
}

# plan_is ID FILTER
plan_is() {
	has n1 "plans/$1" ".plans[0] | $2"
}

# type_at_prompt TEXT
type_at_prompt() {
	script -qec "$bin/droverctl -d $work/n1/run rollback $second -r test" \
	    /dev/null <<<"$1"
}

mkdir -m 0700 "$work/hooks"
for hook in restart upgrade downgrade; do
	printf '#!/bin/sh\necho "%s $4" >>%s\n' $hook "$work/calls" \
	    >"$work/hooks/backend.$hook"
	chmod 0700 "$work/hooks/backend.$hook"
done
a=$(free_port) b=$(free_port)
mock aaaa "$a"
server=$last
mock bbbb "$b"
configure n1 'healing:' "  hooks: $work/hooks" 'backends:' \
    "  - {name: a, url: \"http://127.0.0.1:$a\"}" \
    "  - {name: b, url: \"http://127.0.0.1:$b\"}"
run_node n1
await "both replicas" has n1 models \
    '[.models[] | select(.state == "loaded")] | length == 2'
await "the feature level" has n1 cluster/status '.state.feature_level >= 22'
await "the hooks" has n1 nodes '.nodes[0].upgrade_hooks == "yes"'
said 0 succeeded rollout all --to 2 --tolerance 99 -r test -w
read -r first second < <(ask n1 rollouts | jq -r '[.rollouts[].plan] | @tsv')

# The hold keeps the second rollback back until the first backend has failed.
said 0 'hold' hold n1/b --for 1h -r test
said 4 'one plan at a time' rollback "$first" "$second" --force "$first" -r test
said 0 "^waiting  *P$second" rollback "$first" "$second" -r test
grep -q 'undone one at a time' "$work/said" || fail "the preview is wrong"
await "the first rollback" plan_is "$first" '.state == "rolled-back"'
kill -KILL "$server"
await "the failure" has n1 backends '.backends[0].state == "down"'
said 0 released release "$(ask n1 holds | jq '.holds[0].id')"
await "guard G1" plan_is "$second" '.blocked_by == "min-ready"'
said 0 'would become unavailable' plan "$second"
said 0 "$second .*rollback blocked by guard min-ready" plans
plan_is "$second" '.end_code == "rollback-waiting"' || fail "no end_code"

echo "the rollback does not start while droverd has yet to probe the backend"
stop_node n1
run_node n1
await "the probe" has n1 backends '.backends[1].state == "up"'
await "guard G1" plan_is "$second" \
    '.state != "succeeded" or .blocked_by == "min-ready"'
plan_is "$second" '.state == "succeeded"' || fail "the rollback has started"

said 3 "use --force $second.*LAST_COPY" rollback "$second" -r test
said 3 NOT_TYPED rollback "$second" --force n1/a -r test
said 0 'would succeed' rollback "$second" --force "$second" --preview
said 3 LAST_COPY rollback "$second" --yes -r test
! type_at_prompt '' >"$work/said" || fail "an empty answer was accepted"
finds 'nothing was done' "$work/said" || fail "$(cat "$work/said")"
type_at_prompt y | finds 'mock.* will be unavailable' ||
    fail "the prompt does not name the model"
await "the second rollback" plan_is "$second" '.state == "rolled-back"'
[ "$(grep downgrade "$work/calls" | xargs)" = \
    "downgrade n1/a downgrade n1/b" ] || fail "$(cat "$work/calls")"

echo "the console asks for the same confirmation"
said 0 succeeded rollout n1/b --to 2 --tolerance 99 --force n1/b -r test -w
third=$(ask n1 rollouts | jq '.rollouts[-1].plan')
# shellcheck disable=SC2034 # open_console reads it.
place="-d $work/n1/run"
open_console 120 40
keys : "rollback $third" Enter
see 'mock.* will be unavailable'
keys Enter 'from the console' Enter Enter
see '^y yes  n no$'
plan_is "$third" '.state == "succeeded"' || fail "Enter has confirmed it"
keys y
await "the third rollback" plan_is "$third" '.state == "rolled-back"'
