#!/bin/bash
# Check healing when a real Ollama dies.  If the backend is not in the
# configuration, drover plans no repair that it cannot perform, and says what to
# configure.  If the backend has a command, the restart reloads the model before
# the first request, and no request is refused during verification.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/healing-library.sh"
real_install
cleanup_test() {
	real_end
}
short='{"model":"tiny:latest","prompt":"a","options":{"num_predict":3}}'
repair() {
	"$ctl" -j backends | jq -e --arg how "$1" \
	    '.backends[0].repair == $how' >/dev/null
}
server() {
	ss -Hltnp "sport = :$real_port" | sed -n 's/.*pid=\([0-9]*\).*/\1/p'
}

real_start ollama 0
router=$(free_port)
cat >"$work/drover.conf" <<END
node:
  name: n1
router:
  listen: 127.0.0.1:$router
healing:
  hooks: $work/hooks
policies:
  - name: by-itself
    stage: auto
END
# Discovery finds the server through OLLAMA_HOST.
export OLLAMA_HOST=127.0.0.1:$real_port
launch
await "the backend is discovered" repair unlisted
# Backends are shown before the shared state is loaded.
await "the state is ready" eval '"$ctl" -j cluster |
    jq -e ".state.feature_level >= 5"'
"$ctl" simulate --inject backend.crash@n1/ollama --approve \
    --outcome no-effect >"$work/simulated" || true
grep -q '^outcome: escalated' "$work/simulated" || fail "$(cat "$work/simulated")"
no_match -q 'backend.restart of' "$work/simulated" ||
    fail "the simulation proposes a restart: $(cat "$work/simulated")"
kill -KILL "$(server)"
await_within 180 "the fault is escalated" \
    fault backend.crash '.state == "escalated"'
"$ctl" -j plans --ended | jq -e 'all(.plans[]; .target != "n1/ollama" or
    .strategy == "watch")' >/dev/null ||
    fail "an unusable strategy was tried: $("$ctl" plans --ended)"
"$ctl" audit >"$work/audit"
grep -q 'see drover-backend-down(7); .*drover.conf(5)' "$work/audit" ||
    fail "the escalation gives no remedy: $(cat "$work/audit")"
# Hooks change which repairs are available.
mkdir "$work/hooks"
touch "$work/hooks/model.load"
await "the hook is detected" repair none
touch "$work/hooks/backend.restart"
await "the start hook is detected" repair hook
rm -r "$work/hooks"
finish
unset OLLAMA_HOST

# Repeat with a configured restart command.
rm -rf "$work/state"
mkdir -m 0700 "$work/state"
cat >>"$work/drover.conf" <<END
backends:
  - name: ollama
    url: $real_url
    command: $work/ollama-$real_port
END
sed -i 's/    stage: auto/&\n    allow: backend.restart/' "$work/drover.conf"
launch
await "the backend is started" backend_is up
await "the repair method is the command" repair command
real_post /api/generate "$short" >"$work/first.log"
# An idle server is probed every 10 s.
await_within 40 "the model is in memory" eval '"$ctl" -j models |
    jq -e ".models[] | select(.state == \"loaded\")"'
kill -KILL "$(server)"
await "requests are admitted during verification" plan \
    '.state == "verifying" or .state == "succeeded"' backend.crash
curl -fsS --noproxy '*' -m 10 "$real_url/api/ps" | jq -e \
    '.models[0].name == "tiny:latest"' >/dev/null ||
    fail "the model is not in memory"
id=$("$ctl" -j plans --ended |
    jq '[.plans[] | select(.class == "backend.crash")][-1].id')
"$ctl" -j plan "$id" | jq -e 'any(.steps[]; .operation == "release" and
    .state == "done")' >/dev/null ||
    fail "the backend is still quarantined: $("$ctl" plan "$id")"
# The backend's row lags behind the state of the plan.
await "the backend table shows the release" eval '"$ctl" -j backends |
    jq -e ".backends[0].quarantined == \"no\""'
await "the plan has succeeded" plan '.state == "succeeded"' backend.crash
curl -fsS --noproxy '*' -m 30 "http://127.0.0.1:$router/api/generate" \
    -d "$short" >"$work/last.log" || fail "no response: $(cat "$work/last.log")"
finish
check --ended
