#!/bin/bash
# Backends are added, changed and removed by a reload, while requests run.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
allow_crash KILL effector
time_scale 4
# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
mock=$DROVER_BUILD/tests/mock-backend
cleanup_test() {
	kill_marked "DROVER_TEST=$work"
}
export DROVER_TEST=$work

# backend NAME PORT: print a backend that drover starts, with the model NAME.
backend() {
	printf '%s\n' "  - name: $1" "    url: http://127.0.0.1:$2" \
	    "    command: \"'$mock' -k llama-server -m $1 $2\""
}
backends() {
	configure n1 'policies:' '  - name: none' '    class: "*"' \
	    '    stage: observe' 'backends:' "$@"
}
listed() {
	has n1 backends "[.backends[] | select(.state == \"up\") | .name] |
	    sort | join(\" \") == \"$1\""
}
generate() {
	curl -fsSN "http://$(router_of n1)/v1/completions" -d "{\"stream\": true,
	    \"model\": \"$1\", \"prompt\": \"load 1 ${2:-1} 20\"}"
}
closed() {
	! curl -s "http://127.0.0.1:$1/health" >/dev/null
}
pruned() {
	! pgrep -f -- "--act $work/n1/state .* backend[.]prune "
}
reload() {
	ctl n1 config reload "$@" >"$work/said" 2>&1 ||
	    fail "$(cat "$work/said")"
}

a=$(free_port) b=$(free_port) c=$(free_port) dead=$(free_port)
backends "$(backend a "$a")"
run_node n1
await "a" listed a

backends "$(backend b "$b")" "$(backend a "$a")" '  - name: dead' \
    "    url: http://127.0.0.1:$dead"
reload --preview
no_match -q "restart\|:$a" "$work/said" || fail "$(cat "$work/said")"
listed a || fail "the preview changed the backends"
reload
await "b to be started" listed 'a b'
await "b to serve" generate b
await "a fault" has n1 faults 'any(.faults[]; .target == "n1/dead")'
ctl n1 model pull x n1/a -r test 2>&1 | tee "$work/said" || true
grep -q 'only Ollama' "$work/said" || fail "llama-server was not refused"

# Both requests outlast the removal of a.
generate a 250 >"$work/a.out" &
first=$!
generate b 250 >"$work/b.out" &
second=$!
await "the requests" test -s "$work/a.out" -a -s "$work/b.out"
backends "$(backend b "$b")"
reload
await "a to be gone" listed b
wait "$first" "$second"
for name in a b; do
	[ "$(grep -c '^data: {' "$work/$name.out")" -ge 250 ] ||
	    fail "$name was cut: $(tail -n 3 "$work/$name.out")"
done
await "the server of a to stop" closed "$a"
await_within 30 "the fault to clear" has n1 faults \
    'all(.faults[]; .state == "cleared")'

# An unconfirmed change is undone, and leaves the server running.
backends '  - name: other' "    url: http://127.0.0.1:$b"
reload --confirm-within 1h
await "the other name" listed other
ctl n1 config rollback >/dev/null
await "the rollback" listed b

# A request that bypasses the router outlasts a change of the URL too.
curl -fsSN "http://127.0.0.1:$b/v1/completions" -d '{"stream": true,
    "model": "b", "prompt": "load 1 400 20"}' >"$work/direct.out" &
first=$!
await "the direct request" test -s "$work/direct.out"
backends "$(backend b "$c")"
reload
wait "$first" || fail "the direct request was cut"
[ "$(grep -c '^data: {' "$work/direct.out")" -ge 400 ] ||
    fail "the direct response is incomplete"
await "the old server of b to stop" closed "$b"
await "b to serve on its new port" generate b

# A change also takes effect if droverd is restarted instead of reloaded.
stop_node n1
backends "$(backend b "$a")"
run_node n1
await "the server of the former file to stop" closed "$c"
await "b to serve after the restart" generate b

# A restart of the effector alone does not apply an edit.
effector=$(ask n1 processes |
    jq '.processes[] | select(.name == "effector").pid')
backends '  - name: other' "    url: http://127.0.0.1:$dead"
kill -KILL "$effector"
await "a new effector" has n1 processes "any(.processes[];
    .name == \"effector\" and .state == \"up\" and .pid != $effector)"
await "the new effector's task to end" pruned
generate b >/dev/null || fail "an edit without a reload stopped b"

# Nor does a restart of droverd apply an unconfirmed removal.
backends '  - name: other' "    url: http://127.0.0.1:$dead"
reload --confirm-within 1h
stop_node n1
run_node n1
await "b to be listed again" listed b
# The effector starts the task that stops obsolete servers before it is up.
await "the effector" has n1 processes \
    'any(.processes[]; .name == "effector" and .state == "up")'
await "the effector's task to end" pruned
! closed "$a" || fail "the server of b was stopped"

# The router keeps the old credentials until a change is confirmed.
(umask 077 && echo sesame >"$work/key")
for old in "url: 'http://ann:sesame@127.0.0.1:$c'" \
    "url: 'http://127.0.0.1:$c', key_file: $work/key"; do
	backends "  - {name: b, $old}"
	reload
	backends "  - {name: b, url: 'http://127.0.0.1:$dead'}"
	ctl n1 config reload --confirm-within 1h >"$work/said" 2>&1 || true
	grep -q 'old credentials' "$work/said" ||
	    fail "the new URL was not refused: $(cat "$work/said")"
done
