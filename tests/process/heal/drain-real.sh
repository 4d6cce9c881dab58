#!/bin/bash
# Drain a node with a real llama-server and a real Ollama.  Requests in flight
# are counted from slots and connections, and the drain finishes only when none
# is left.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"

command -v jq >/dev/null || skip "jq is not installed"
real_install
export HOME="$work" DROVER_RUNTIME_DIRECTORY="$work/run" LC_ALL=C.UTF-8
unset XDG_RUNTIME_DIR XDG_STATE_HOME XDG_CONFIG_HOME || true
mkdir -m 0700 "$work/run" "$work/state"

# shows TABLE NAME CONDITION: check a row of the segment with a jq condition.
shows() {
	"$bin/droverstat" -j | jq -e ".tables.$1[] |
	    select(.name == \"$2\") | $3" | grep -q true
}

# Print the number of finished drains.
ends() {
	"$bin/droverstat" -e | grep -c -- node.drained || true
}

# post NAME URL CURL-OPTION...: send a request in the background.  The response
# goes to NAME.out, and the pid of the client is in $last.
post() {
	start "$1" curl -fsSN --noproxy '*' -o "$work/$1.out" "${@:2}"
}

# Start four requests that stay in flight until the test releases them.  Two
# endless ones fill the slots of the llama-server, and a third is queued behind
# them.  The request to Ollama waits for its body.
generate() {
	local text='{"prompt":"on we go","stream":true,"ignore_eos":true,
	    "n_predict":100000000}'

	post first "$llama_url/completion" -d "$text"
	first=$last
	post second "$llama_url/completion" -d "$text"
	second=$last
	await "two slots busy" shows backend big '.slots_busy == 2'
	post queued "$llama_url/completion" \
	    -d '{"prompt":"on we go","n_predict":8}'
	queued=$last
	mkfifo "$work/body"
	start held send_held
	held=$last
}

send_held() {
	{
		printf '{"model":"tiny","prompt":"on we go","stream":false,'
		cat "$work/body"
	} | curl -fsS --noproxy '*' -X POST -H Expect: -T - \
	    "$ollama_url/api/generate"
}

# has_grown FILE SIZE
has_grown() {
	[ "$(wc -c <"$1")" -gt "$2" ]
}

# still_drains COUNT: wait until COUNT requests are in flight, and check that
# the drain has not ended.
still_drains() {
	await "$1 in flight" shows node n1 ".in_flight == $1"
	shows node n1 '.drain == "draining"' && [ "$(ends)" -eq "$ended" ] ||
	    fail "drained with requests in flight"
}

real_start llama-server 0 --context-shift
llama_url=$real_url
real_start ollama 0
ollama_url=$real_url
cat >"$work/drover.conf" <<END
node:
  name: n1
collect:
  interval: 250ms
backend:
  discover: false
  probe_interval: 200ms
  probe_timeout: 30s
  canary_interval: 0s
backends:
  - name: big
    url: $llama_url
  - name: small
    url: $ollama_url
END
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"
droverd=$last

await "the llama-server" shows backend big \
    '.state == "up" and .slots_total == 2 and .in_flight == 0'
await "the Ollama" shows backend small \
    '.state == "up" and .in_flight == 0 and .slots_total == null'
await "no requests in flight on the node" shows node n1 '.in_flight == 0'

# Draining the last replica of a model requires typing the node's name.
drain_at_terminal() {
	printf '%s\n' "$1" | script -qec \
	    "'$bin/droverctl' drain n1 -r 'new memory'" /dev/null \
	    >"$work/terminal.log" 2>&1
}
if have script; then
	status=0
	drain_at_terminal n2 || status=$?
	[ "$status" -eq 3 ] || fail "exit status $status for the wrong name"
	for words in 'none (last replica)' '3001 LAST_COPY' \
	    'type its name (n1):' 'does not match; nothing was done'; do
		grep -q -- "$words" "$work/terminal.log" ||
		    fail "no '$words': $(cat "$work/terminal.log")"
	done
	shows node n1 '.drain == "in service"' ||
	    fail "the name n2 confirmed the drain"
	drain_at_terminal n1 || fail "the node's name did not confirm the drain"
	grep -q "node n1 is draining: 'new memory'" "$work/terminal.log" ||
	    fail "the drain is not reported: $(cat "$work/terminal.log")"
	await "the drain to be shown" shows node n1 '.drain != "in service"'
	"$bin/droverctl" undrain n1 >"$work/undrain.log" 2>&1 ||
	    fail "undrain failed"
fi

ended=$(ends)
generate
await "two slots busy and one request waiting" shows backend big \
    '.slots_busy == 2 and .requests_deferred == 1 and .in_flight == 3'
await "one connection to the Ollama" shows backend small \
    '.slots_busy == null and .connections == 1 and .in_flight == 1'
await "four requests in flight on the node" shows node n1 '.in_flight == 4'

"$bin/droverctl" -j drain n1 -r "new memory" -p >"$work/preview.log" ||
    fail "the preview failed"
jq -e '.preview.targets[0] | .in_flight > 0 and .in_flight_bound' \
    "$work/preview.log" >/dev/null ||
    fail "the preview does not mark the count as a bound"
"$bin/droverctl" drain n1 -r "new memory" --force n1 >"$work/drain.log" 2>&1 ||
    fail "drain failed"
"$bin/droverctl" drain n1 -r "new memory" --wait >"$work/waits.log" 2>&1 &
waits=$!
started="$started $waits"
await "the requests that the drain waits for" grep -q \
    '^n1: draining, .*[2-4] in flight: big [1-3], small 1$' \
    "$work/waits.log"
shows node n1 '.drain == "draining" and .in_flight > 0' ||
    fail "not draining with requests in flight"

# The drain does not interrupt running requests.
for name in first second; do
	await "output of the $name request" test -s "$work/$name.out"
	await "more output of the $name request" has_grown \
	    "$work/$name.out" "$(wc -c <"$work/$name.out")"
done
still_drains 4

# Release the requests one at a time.  The drain ends only after the last one.
kill "$first" || fail "the first request was cut off"
wait "$queued" || fail "the queued request failed"
still_drains 2
kill "$second" || fail "the second request was cut off"
still_drains 1
echo '"options":{"num_predict":8}}' >"$work/body"
wait "$held" && grep -q '"done":true' "$work/held.log" ||
    fail "the request to Ollama failed"
await_within 20 "the drain to end" shows node n1 '.drain == "drained"'
shows node n1 '.in_flight == 0' || fail "drained with requests in flight"
[ "$(ends)" -gt "$ended" ] || fail "no event"
wait "$waits" || fail "droverctl drain --wait failed: $(<"$work/waits.log")"

"$bin/droverctl" undrain n1 >"$work/undrain.log" 2>&1 || fail "undrain failed"
await "the node in service" shows node n1 '.drain == "in service"'
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"
