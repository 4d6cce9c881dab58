#!/bin/bash
# An unused node samples every ten seconds, without seeming hung or leaving a
# hole in its history.  Each kind of event ends that before the next sample.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"
export DROVER_RUNTIME_DIRECTORY=$work/run DROVER_TEST_QUIET_MS=1500
export FAKE_NVML=$work/nvml
printf 'set %s 0\n' busy reasons >"$FAKE_NVML"

renew_certificate() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
	    -subj /CN=n1 -addext subjectAltName=IP:127.0.0.1 -days 1 \
	    -keyout "$work/n1.key" -out "$work/n1.crt" 2>/dev/null
}
renew_certificate
export CURL_CA_BUNDLE=$work/n1.crt

mock_server ollama ollama "$(free_port)" a log=true version=0.33.0
server=$last
router_run "  certificate: $work/n1.crt" "  key: $work/n1.key" \
    'backends:' '  - name: one' "    url: $mock_url" \
    "    log: $work/ollama.log" 'log: {level: debug}' \
    'collect:' '  kernel_log: /dev/null' \
    "  nvml_library: $DROVER_BUILD/tests/libfake-nvml-new.so"
router=https://127.0.0.1:$router_port

# Repeated reads of the figures would end the mode, so read the log.
changes() {
	grep -c 'the idle mode has' "$work/droverd.log"
}
is_idle() {
	(($(changes) % 2 == 1))
}
has_changed_since() {
	(($(changes) > $1))
}

# The slow tick is at 5.5 s, modulo 10, so it is at least 4.5 s away.
is_resting() {
	is_idle && (((EPOCHSECONDS + 4) % 10 < 5))
}

# wakes WHAT COMMAND...
wakes() {
	local before
	await "the idle mode before $1" is_resting
	before=$(changes)
	"${@:2}" >/dev/null || fail "$1 has failed"
	await_within 4 "$1 to end the idle mode" has_changed_since "$before"
}

# Each sample sets the segment's time, and stat does not count as a read.
has_sampled_since() {
	(($(stat -c %Y "$work/run/core.seg") >= $1))
}

stays_active() {
	local before
	before=$(changes)
	await 'a sample after the quiet time' has_sampled_since \
	    $((EPOCHSECONDS + 4))
	if is_idle || has_changed_since "$before"; then
		fail "the node is idle despite $1"
	fi
}

set_gpu() {
	printf 'set %s\n' 'busy 0' 'reasons 0' "$@" >"$work/new"
	mv "$work/new" "$FAKE_NVML"
}

ask() {
	curl -sf -m 60 "$1/api/generate" -d '{"model": "a", "prompt": "Hi",
	    "options": {"num_predict": 3}}'
}

ask_after_renewal() {
	renew_certificate && ask "$router"
}

# Leave the request unfinished, so that the log has no line for it.
hold_request() {
	exec {client}<>"/dev/tcp/127.0.0.1/$mock_port"
	echo 'POST /api/generate HTTP/1.1' >&"$client"
}

# The pauses here and between the scrapes below are the input under test.
read_repeatedly() {
	for _ in 1 2 3; do
		"$bin/droverctl" nodes
		sleep 0.6
	done
}

shows() {
	"$bin/droverstat" -1 -j >"$work/tables.log" &&
	    jq -e "$1" "$work/tables.log" >/dev/null
}

await 'the GPUs and the server' shows '.tables.node[0].gpus == 2 and
    .tables.backend[0].state == "up"'
ask "$mock_url" >/dev/null
await 'the request and its model' shows '.tables.traffic[0].requests == 1 and
    .tables.model[0].state == "loaded"'
await 'the idle mode' is_resting
before=$(changes) began=$EPOCHSECONDS

# Read for two slow ticks, too seldom to be a watcher.
for _ in 1 2 3 4; do
	sleep 4.5
	curl -sf -m 60 -o /dev/null "$router/metrics"
	shows '.tables.node[0] | .gpu_busy >= 0 and .state_free > 0 and
	    now - .sampled / 1e9 < 13' || fail 'the figures are missing or old'
	jq -e --argjson began "$began" '.tables.node[0].sampled / 1e9 | floor |
	    . <= $began or (. % 10 | . >= 5 and . <= 7)' "$work/tables.log" \
	    >/dev/null || fail 'a sample was taken between two slow ticks'
	"$bin/droverstat" -1 -S gpu >/dev/null ||
	    fail 'the gpu process seems hung'
	"$bin/droverstat" -1 -S router >/dev/null ||
	    fail 'the router seems hung'
done
[ "$(changes)" = "$before" ] || fail 'a scrape or a read has ended the mode'

"$bin/droverctl" -j usage --by client >"$work/usage.log"
jq -e '.complete and any(.usage[]; .client == "(idle)" and .estimated_wh > 0)' \
    "$work/usage.log" >/dev/null || fail 'the report lacks the idle energy'

wakes 'a logged request' ask "$mock_url"
for metric in load1 state_free gpu_busy; do
	api_request "$work/run/core.sock" 60 GET \
	    "history?metric=$metric&start=$began&step=1&columns=17" \
	    >"$work/history.log"
	jq -e '.values | length == 17 and all(.[0] != null)' \
	    "$work/history.log" >/dev/null || fail "$metric has a hole"
done
wakes 'a watcher' "$bin/droverstat" -f 0.1 2
wakes 'repeated reads' read_repeatedly
wakes 'a routed request' ask_after_renewal
wakes 'a waiting client' hold_request
exec {client}>&-
wakes 'a stopped server' kill -STOP "$server"
kill -CONT "$server"

# An explicit interval counts even if it equals the default.
echo '  interval: 1s' >>"$work/drover.conf"
wakes 'a reload' kill -HUP "$droverd"
stays_active collect.interval
set_gpu 'busy 90'
sed -i '$d' "$work/drover.conf"
kill -HUP "$droverd"
stays_active 'a busy GPU'
set_gpu 'busy 30' 'reasons 32'
stays_active 'a throttled GPU that has no fault yet'
set_gpu
"$bin/droverctl" hold cluster --for 1h -r test >/dev/null
hold=$("$bin/droverctl" -j holds | jq '.holds[0].id')
stays_active 'a hold'
"$bin/droverctl" release "$hold" -r test >/dev/null

wakes "the server's death" kill -KILL "$server"
await 'the fault' shows 'any(.tables.fault[]; .class == "backend.crash")'
stays_active 'a fault'
