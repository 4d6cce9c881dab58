#!/bin/bash
# Rollouts when things go wrong: a last replica, a failed undo, an operator's
# rollback and a lost peer.  Also benchmarks of the real llama-server and of an
# embedding model, and the commands in the console.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/console-library.sh"
real_install
time_scale 5
cleanup_test() {
	real_end
}

said() {
	local status=0 wanted=$1 pattern=$2
	shift 2
	ctl n1 -t 200 "$@" >"$work/said" 2>&1 || status=$?
	cat "$work/said"
	[ "$status" -eq "$wanted" ] || fail "$*: status $status, not $wanted"
	grep -q -- "$pattern" "$work/said" || fail "$*: no $pattern"
}
last_plan() {
	ask n1 rollouts | jq '[.rollouts[].plan | values] | max'
}
last_is() {
	has n1 "plans/$(last_plan)" "$1"
}
mock_is() {
	has n1 backends ".backends[] | select(.node == \"n1\" and
	    .name == \"mock\") | .quarantined | IN(true, \"yes\") == $1"
}

# The hook of drover-rollout(7).
mkdir -m 0700 "$work/hooks"
cat >"$work/hooks/backend.upgrade" <<END
#!/bin/sh
if [ ! -x "$work/opt/\$5/bin/ollama" ]; then
	echo "version \$5 is not unpacked"
	exit 20
fi
ln -sfn "\$5" $work/opt/current
END
cp "$work/hooks/backend.upgrade" "$work/hooks/backend.downgrade"
printf '#!/bin/sh\n' >"$work/hooks/backend.restart"
chmod 0700 "$work"/hooks/*
install -D /bin/true "$work/opt/2/bin/ollama"

a=$(free_port) b=$(free_port)
mock aaaa "$a"
mock bbbb "$b"
real_start llama-server 0
llama=$real_url
real_start ollama 0
real_models vectors
found_cluster 'healing:' "  hooks: $work/hooks" 'backends:' \
    "  - {name: mock, url: \"http://127.0.0.1:$a\"}" \
    "  - {name: llama, url: \"$llama\"}" \
    "  - {name: ollama, url: \"$real_url\"}"
await "all models" has n1 models '.models | length == 4'
await "the feature level" has n1 cluster/status '.state.feature_level >= 17'

said 0 'n1/llama .*% .*% .*% .*plausible' bench tiny llama
said 0 'n1/ollama .*% .*% *- *- .*plausible' bench vectors
said 3 'different servers' rollout all --to 2 -r test
said 3 'use --force mock.*LAST_COPY' rollout mock --to 2 -r test
said 0 'succeeded *passed' rollout mock --to 2 --tolerance 99 --force mock \
    -r test -w
[ "$(readlink "$work/opt/current")" = 2 ] || fail "the hook did not run"

echo "a failed undo leaves the backend out of service until it is restarted"
said 0 '' rollback "$(last_plan)" --force n1/mock -r test
await_within 100 "the undo to fail" last_is '.plans[0].state == "failed"'
await "the quarantine" mock_is true
said 0 '' plan release "$(last_plan)" -r test
said 0 '' restart n1/mock -r test
await_within 100 "the end of the quarantine" mock_is false
await_within 100 "the restart to end" has n1 plans '.plans | length == 0'

echo "an operator stops a rollout"
seat=--plain join_node n2 'healing:' "  hooks: $work/hooks" 'backends:' \
    "  - {name: mock, url: \"http://127.0.0.1:$b\"}"
await "the peer" has n1 models '.models | length == 5'
said 0 '' rollout mock -r test
said 3 'PLANNED' rollout n2 -r test
await "the plan to run" last_is '.steps[1].state == "running"'
said 0 '' rollback "$(last_plan)" -r test
await "the rollback" last_is '.plans[0].state == "rolled-back" and
    (.continues | not)'
await_within 30 "the end of the quarantine" mock_is false

echo "a rollout from the console survives the loss of its peer"
# shellcheck disable=SC2034 # open_console reads it.
place="-d $work/n1/run"
open_console 120 40
keys : 'rollout n1/mock --tolerance 99' Enter
see 'rollout.check'
keys Enter 'from the console' Enter
see 'started; see :rollouts'
kill_node n2
await_within 200 "the rollout to succeed" \
    last_is '.plans[0].state == "succeeded" and
    any(.steps[]; .result == "its node is down")'
keys : rollouts Enter
see 'succeeded'
