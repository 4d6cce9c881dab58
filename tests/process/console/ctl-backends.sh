#!/bin/bash
# Operator commands for a backend run as plans: start, restart, and loading and
# unloading a model.  They can be previewed and are recorded in the audit log.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"
time_scale 4
stand_in_install
cleanup_test() {
	pkill -KILL -f "server.mjs tiny.gguf ollama ${real_port:-none}" || true
}

# This backend has no command, so drover cannot restart it.
mock_server models ollama 0 m1-1
stand_in_start ollama 0
kill -KILL "$real_pid"
cat >"$work/ollama" <<END
#!/bin/sh
cd "$stand_in" && exec ./node "$DROVER_SOURCE/tests/real/server.mjs" \
    tiny.gguf ollama $real_port
END
chmod +x "$work/ollama"
configure n1 'policies:' '  - name: none' '    class: "*"' \
    '    stage: observe' 'backends:' '  - name: one' "    url: $real_url" \
    "    command: $work/ollama" '  - name: other' \
    "    url: $mock_url"
export DROVER_EFFECT_LEDGER=$work/ledger
run_node n1
is() {
	has n1 backends ".backends[] | select(.name == \"one\") | .state == \"$1\""
}
await "the backend is up" is up
await "the feature level is at least 10" has n1 cluster/status \
    '.state.feature_level >= 10'

# said STATUS VERB...: run droverctl, require that status and save the output.
said() {
	local status=0 wanted=$1
	shift
	ctl n1 "$@" >"$work/said" 2>&1 || status=$?
	[ "$status" -eq "$wanted" ] ||
	    fail "$*: $status, not $wanted: $(cat "$work/said")"
}
shows() {
	grep -q -- "$1" "$work/said" || fail "no $1: $(cat "$work/said")"
}
# Succeed if the newest plan has that strategy and has succeeded.
plan_succeeded() {
	ctl n1 -j plans --ended | jq -e ".plans[-1] | .strategy == \"$1\" and
	    .state == \"succeeded\" and .fault == .id" >/dev/null
}
pid() {
	pgrep -f "server.mjs tiny.gguf ollama $real_port"
}

said 0 start n1/one --wait -r "is it there"
shows ', unchanged'
said 0 restart n1/one -p
shows 'backend.restart'
before=$(pid)
said 0 restart one --wait -r "new weights"
shows "^plan [0-9]* restarts one: 'new weights'"
shows '^plan [0-9]* succeeded$'
plan_succeeded backend.restart ||
    fail "--wait returned before the plan succeeded"
[ "$(pid)" != "$before" ] || fail "the server was not restarted"
id=$(ctl n1 -j plans --ended | jq '.plans[-1].id')
said 0 plan "$id"
shows '^no associated fault; requested by '
said 0 simulate --plan "$id" --outcome worse

said 0 load n1/one tiny:latest -r "a demo at noon"
await "the load plan has finished" plan_succeeded model.load
loaded() {
	has n1 models ".models[] | select(.name == \"tiny:latest\") |
	    .state == \"$1\""
}
await "the model is loaded" loaded loaded
# No other backend serves the model.
said 3 unload n1/one tiny:latest -r "make room"
shows '--force n1/one to override.*3001'
said 3 unload one tiny:latest -r "make room"
shows '--force one to override.*3001'
said 3 unload one tiny -r "make room" --force two
said 0 unload one tiny -r "make room" --force one
await "the unload plan has finished" plan_succeeded model.unload
await "the model is stored but not loaded" loaded stored
said 0 unload n1/one tiny:latest -r "make room"
shows ', unchanged'

said 4 load n1/one nothing:latest -r "a demo"
shows 'nothing:latest.*4033'
said 4 restart n1/nobody -r "a demo"
shows 'droverctl backends.*4037'
said 3 restart n1/other -r "it is slow"
shows 'drover.conf.*3031'
said 4 restart n1/one -r "no"
shows 4006

# The policy only observes, so an operator has to start the backend.
kill -KILL "$(pid)"
await "the backend is down" is down
said 0 start n1/one -r "it was killed"
await "the plan has succeeded" plan_succeeded backend.restart
await "the backend is up again" is up
ctl n1 audit | grep -q "backend.start.*it was killed" ||
    fail "unexpected audit log: $(ctl n1 audit)"
[ "$(grep -c '"what":"start"' "$work/ledger")" -eq 4 ] ||
    fail "expected four effects: $(cat "$work/ledger")"
