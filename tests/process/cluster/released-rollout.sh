#!/bin/bash
# A rollout starts on an earlier release and finishes on this version.  The
# upgrade comes between the two measurements of the first backend, so the new
# version needs the old one's figures, tolerance and list of backends.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/released-library.sh"
time_scale 10

mkdir -m 0700 "$work/hooks"
hook() {
	printf '#!/bin/sh\n%s\n' "$2" >"$work/hooks/backend.$1"
	chmod 0700 "$work/hooks/backend.$1"
}
hook upgrade "echo \$4 \$5 >>$work/upgrades"
hook downgrade :
hook restart "touch $work/restarting
until [ -e $work/go ] || [ ! -d $work ]; do sleep 0.1; done"
hook restart.probe :

a=$(free_port) b=$(free_port)
mock aaaa "$a"
mock bbbb "$b"
configure n1 'healing:' "  hooks: $work/hooks" 'backends:' \
    "  - {name: a, url: \"http://127.0.0.1:$a\"}" \
    "  - {name: b, url: \"http://127.0.0.1:$b\"}"
# shellcheck disable=SC2034 # The libraries read these.
nodes=n1 version[n1]=old
old run_node n1
await "both replicas" has n1 models \
    '[.models[] | select(.state == "loaded")] | length == 2'
await "the feature level" has n1 cluster/status '.state.feature_level >= 17'

succeed old n1 rollout all --to 2.1 --tolerance 99 -r test
await_within 100 "the first restart" test -e "$work/restarting"
figures='.benchmarks[0] | [.first_token_ms, .generation_tokens_per_s, .output]'
before=$(ask n1 benchmarks | jq -c "$figures")

change n1 new
touch "$work/go"
await_within 200 "both backends" has n1 rollouts \
    '.rollouts | map(.state) == ["succeeded", "succeeded"]'
[ "$(xargs <"$work/upgrades")" = "n1/a 2.1 n1/b 2.1" ] ||
    fail "upgrades: $(cat "$work/upgrades")"
has n1 benchmarks "$figures | . == $before and .[0] > 0" ||
    fail "the old figures $before have changed: $(ask n1 benchmarks)"
has n1 rollouts '.rollouts | .[0].plan == .[1].series' ||
    fail "the second plan is not part of the series"
last=$(ask n1 rollouts | jq '.rollouts[1].plan')
has n1 "plans/$last" '.plans[0].series_tolerance == 99 and
    any(.steps[]; .number == 99) and
    any(.steps[]; .measurements.first_token_us > 0)' ||
    fail "typed values are missing: $(ask n1 "plans/$last")"
no_trouble
