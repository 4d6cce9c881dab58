#!/bin/bash
# Two real backends serve one model to clients with a 30 s timeout.  One backend
# is frozen: first the whole server, then only Ollama's runner, so that the
# server still responds.  No request is lost, and after 5 s none is sent to that
# backend until it continues.  A request without another backend waits for it.
# DROVER_SECONDS sets the length of the freeze (default 20).
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
command -v jq >/dev/null || skip "jq is not installed"
real_install
# A killed Ollama leaves its runner behind.
cleanup_test() {
	pkill -KILL -f "runner --model $work/" || true
}
seconds=${DROVER_SECONDS:-20}

# Start an Ollama and load the model.
begin() {
	real_start ollama 0
	real_post /api/generate '{"model": "tiny", "keep_alive": -1}' |
	    grep -q '"done":true' || fail "the model is not loaded"
}
begin
one=$real_port
server=$real_pid
begin
two=$real_port
router=$(free_port)
cat >"$work/drover.conf" <<END
node:
  name: n1
log:
  level: debug
cluster:
  listen: ""
backend:
  discover: false
backends:
  - name: one
    url: http://127.0.0.1:$one
  - name: two
    url: http://127.0.0.1:$two
router:
  peers: ""
  listen: 127.0.0.1:$router
END
mkdir -m 0700 "$work/run" "$work/state"
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"
droverd=$last

# ask: print the backend that responded, or the error status.
ask() {
	curl -sS --noproxy '*' --max-time 30 -D - -o "$work/answer.$BASHPID" \
	    "http://127.0.0.1:$router/api/generate" -d "{
	    \"model\": \"tiny\", \"prompt\": \"$BASHPID $RANDOM\",
	    \"options\": {\"num_predict\": 3}}" | tr -d '\r' |
	    awk 'NR == 1 && $2 != 200 { print $2 }
	    /^Drover-Backend/ { print $2 }'
}
# Succeed if the backend serves one of ten requests.
reaches() {
	for _ in 1 2 3 4 5 6 7 8 9 10; do
		[ "$(ask)" != "n1/$1" ] || return 0
	done
	return 1
}
# given NAME: count the requests sent to the backend.  Use the router's log,
# because the core shows them seconds later.
given() {
	grep -c ": sending to $1 on n1, attempt" "$work/droverd.log" || true
}
client() {
	while [ ! -e "$work/enough" ]; do
		ask >>"$work/answers" 2>>"$work/lost"
		[ ! -e "$work/settled" ] || sleep 0.25
	done
}

# settle_time: print the seconds after which the router must avoid backend one.
# It waits three times the usual time to the first byte, which a stall inflates.
settle_time() {
	jq -s '[.[] | select(.backend == "one" and .attempts == 1) |
	    (if .stream or .state != "done" then .ttft_ms else .duration_ms
	    end) // 0] | [5, 3 * (max // 0) / 1000 + 1] | max | ceil' \
	    "$work/state/access.log"
}

# frozen WHAT COMMAND...: run the test while the process whose id COMMAND prints
# is stopped.
frozen() {
	local what=$1 pid at_five end clients=
	shift
	await "requests to reach one" reaches one
	await "requests to reach two" reaches two
	rm -f "$work/enough" "$work/settled" "$work/answers" "$work/lost"
	for _ in 1 2 3 4 5; do
		client &
		clients="$clients $!"
	done
	started="$started $clients"
	await "$what: responses from backend one" \
	    grep -q n1/one "$work/answers"
	pid=$("$@") && kill -STOP "$pid" || fail "$what: no such process"
	end=$((SECONDS + seconds))
	# The router cannot notice the freeze until a request is waiting there.
	at_five=$(given one)
	for _ in {1..15}; do
		[ "$(given one)" = "$at_five" ] || break
		sleep 0.2
	done
	sleep "$(settle_time)"
	at_five=$(given one)
	: >"$work/settled"
	sleep $((end - SECONDS > 5 ? end - SECONDS : 5))
	[ "$(given one)" = "$at_five" ] || fail "$what: more were sent: \
$at_five, then $(given one): $("$bin/droverstat" -d "$work/run" -t route)"
	touch "$work/enough"
	# shellcheck disable=SC2086
	wait $clients
	kill -CONT "$pid"
	await_within 150 "$what: requests to reach the backend again" \
	    reaches one
	# A request cannot be retried once its client has received part of the
	# response.
	no_match -v 'with [1-9][0-9]* bytes received' "$work/lost" ||
	    fail "$what: requests were lost: $(cat "$work/lost")"
	no_match -v '^n1/' "$work/answers" ||
	    fail "$what: some requests were refused"
	echo "$what: $(wc -l <"$work/answers") answered, none lost"
}

frozen "a server" echo "$server"
frozen "a runner" pgrep -n -P "$server"

# With no other backend, requests still go to the frozen one and wait at least 5
# s.
is() {
	"$bin/droverstat" -d "$work/run" -j -t backend | jq -e --arg name "$1" \
	    --arg state "$2" '.tables.backend[] |
	    select(.name == $name) | .state == $state' >/dev/null
}
has_more() {
	[ "$(given one)" -gt "$before" ]
}
kill -KILL "$real_pid"
await "two to be down" is two down
kill -STOP "$server"
await "one to be silent" is one silent
before=$(given one)
ask >"$work/alone" &
last=$!
await_within 30 "one to be given a request" has_more
kill -CONT "$server"
wait "$last"
[ "$(cat "$work/alone")" = n1/one ] ||
    fail "wrong backend while the other is down: $(cat "$work/alone")"
kill -TERM "$droverd"
await "droverd exits" gone "$droverd"
