#!/bin/bash
# Follow drover-drill(7) on three nodes with the real Ollama, and kill droverd
# in the middle of a drill.  n3 requires API keys.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/real.sh"
set -o pipefail
real_install
cleanup_test() {
	real_end
}

real_start ollama 0
kill "$real_pid"
# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
echo none >"$work/key"
chmod 0600 "$work/key"
declare -A ports
for node in n1 n2 n3; do
	ports[$node]=$(free_port)
	real_command ollama "${ports[$node]}"
	# shellcheck disable=SC2034 # for cluster-library.sh
	[ $node != n3 ] || router_lines='  keys: always'
	# The planner samples success rates, with a seed made of the leader's
	# name and the fault's ID, so it sometimes watches a crash first.  The
	# policy for crashes removes that choice.
	lines=('backends:' '  - name: ollama'
	    "    url: http://127.0.0.1:${ports[$node]}"
	    "    command: $work/ollama-${ports[$node]}" 'notify:'
	    '  - name: log' '    command: /bin/true' '    severity: minor'
	    '    delay: 0s' 'policies:' '  - name: hangs'
	    '    class: backend.stuck' '    stage: auto' '  - name: crashes'
	    '    class: backend.crash' '    allow: backend.restart')
	[ $node != n3 ] || lines+=('healing:' "  drill_key_file: $work/key")
	if [ $node = n1 ]; then
		found_cluster "${lines[@]}"
	else
		join_node $node "${lines[@]}"
	fi
	await_within 120 "Ollama on $node" \
	    answers_at "127.0.0.1:${ports[$node]}"
	curl -fsS --noproxy '*' "127.0.0.1:${ports[$node]}/api/generate" \
	    -d '{"model": "tiny", "keep_alive": -1}' >/dev/null
done
await_within 120 "three voters" members n1 voter 3
await "the feature level" has n1 cluster/status '.state.feature_level >= 17'

# start_drill ARGUMENT...
start_drill() {
	await_within 90 "three replicas" has n1 models \
	    '[.models[] | select(.state == "loaded")] | length == 3'
	await_within 90 "the faults to end" has n1 faults \
	    'all(.faults[]; .end_ms != 0 or (.class | test("^backend") | not))'
	start drill ctl n1 drill "$@" -r "monthly drill"
	drill=$last
}
# ends_with STATUS PATTERN...
ends_with() {
	local status=0 pattern
	wait "$drill" || status=$?
	cat "$work/drill.log"
	[ $((status != 0)) = "$1" ] || fail "the exit status is $status"
	for pattern in "${@:2}"; do
		grep -Eq "$pattern" "$work/drill.log" || fail "no \"$pattern\""
	done
}
prints() {
	await_within 90 "$1" grep -q "$1" "$work/drill.log"
}
drill_pid() {
	sed -n 's/.*(pid \([0-9]*\)).*/\1/p' "$work/drill.log"
}

start_drill n2/ollama kill
prints "backend.restart awaits approval"
# The next leader finishes the drill.
ctl n1 cluster transfer
ctl n1 approve "$(sed -n 's/.*droverctl approve //p' "$work/drill.log" |
    tail -n 1)"
ends_with 0 "repaired after .*backend.restart, succeeded" " 0 of .* lost"

start_drill n3/ollama kill
ends_with 1 "check healing.drill_key_file"
ctl n1 key put drill 2>/dev/null | grep -o '[^ ]\{30,\}' | head -n 1 >"$work/key"
start_drill n3/ollama kill --for 12s
ends_with 1 "not repaired .*backend.restart, not approved" \
    "the drill restarted it"

start_drill n1/ollama freeze
ends_with 0 "detected after .*notified after .*repaired after" "avoided after"

allow_crash HANG router
start_drill n2 router
ends_with 0 "droverd replaced it after" "avoided after" \
    "replaced by droverd after [1-9].* without a fault"

# If the traffic process dies with droverd, the next droverd cleans up.
start_drill n2/ollama freeze
prints "froze ollama"
read -r traffic _ <"$work/n2/state/effector/children/@drill"
kill -KILL "$traffic"
kill -KILL "$(pid_of_node n2)"
await "droverd to exit" ended "$(pid_of_node n2)"
grep -q '^State:.T' "/proc/$(drill_pid)/status" || fail "Ollama is not frozen"
run_node n2
await "Ollama to respond" answers_at "127.0.0.1:${ports[n2]}"
ctl n1 rollback "$(ctl n1 -j plans | jq '[.plans[] |
    select(.strategy == "drill.observe")][0].id')" -r "stop the drill"
ends_with 1 "interrupted"

# A killed server is started even if droverd never returns.
start_drill n3/ollama kill
prints "killed ollama"
kill -KILL "$(pid_of_node n3)"
await "Ollama to respond" answers_at "127.0.0.1:${ports[n3]}"
