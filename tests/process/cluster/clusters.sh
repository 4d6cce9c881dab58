#!/bin/bash
# Two single-node clusters are peers of each other.  Each forwards the requests
# that it cannot serve, and never forwards a request twice.  No request hangs
# when the peer is unreachable, stopped or killed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
command -v openssl >/dev/null || skip "openssl is not installed"

asia=$port_base europe=$((port_base + 1))
# ctl CLUSTER ARGUMENT...
ctl() {
	local cluster=$1
	shift
	"$bin/droverctl" -d "$work/$cluster/run" "$@"
}

# launch CLUSTER PORT PEER URL [LINE...]: start a cluster.  The LINEs are
# appended to the "router" section.
launch() {
	local name=$1 port=$2 peer=$3 url=$4
	shift 4
	mkdir -p "$work/$name"
	(umask 077 && touch "$work/$name/key")
	{
		printf '%s\n' node: "  name: $name" cluster: '  listen: ""' \
		    backend: '  discover: false' '  probe_interval: 200ms' \
		    peers: "  - name: $peer" "    limit: 2" \
		    "    url: $url" "    ca: $work/europe.crt" \
		    "    key_file: $work/$name/key" \
		    router: '  peers: ""' "  listen: 127.0.0.1:$port" "$@"
	} >"$work/$name/drover.conf"
	start "$name" "$bin/droverd" -v -f "$work/$name/drover.conf" \
	    -r "$work/$name/run" -s "$work/$name/state"
}

# The cluster europe uses TLS.
url_of() {
	if [ "$1" = $europe ]; then
		echo "https://localhost:$1"
	else
		echo "http://127.0.0.1:$1"
	fi
}
# generate PORT MODEL TOKENS [CURL OPTION...]: print the header and body of a
# response with ten tokens per second.
generate() {
	local port=$1 model=$2 tokens=$3
	shift 3
	curl -sSN -i --max-time 60 --cacert "$work/europe.crt" "$@" \
	    "$(url_of "$port")/api/generate" \
	    -d "{\"model\": \"$model\", \"prompt\": \"load 1 $tokens 100\"}"
}
# answered_by BACKEND PORT MODEL [CURL OPTION...]
answered_by() {
	local backend=$1 port=$2 model=$3
	shift 3
	generate "$port" "$model" 3 "$@" >"$work/answer" &&
	    grep -qi "^drover-backend: $backend.\$" "$work/answer" &&
	    grep -q '"done":true' "$work/answer"
}
refused() {
	generate "$1" "$2" 3 >"$work/answer" &&
	    grep -q "^HTTP/[0-9.]* $3" "$work/answer"
}
# peer FILTER: check asia's table row for europe.
peer() {
	# Reject empty output, which jq would treat as success.
	"$bin/droverstat" -d "$work/asia/run" -1 -j -t peer \
	    >"$work/rows" 2>&1 && [ -s "$work/rows" ] &&
	    jq -e "[.. | objects | select(.name? == \"europe\")][0] | $1" \
	    "$work/rows"
}

mock b001 $((port_base + 2)) -s 8
mock b002 $((port_base + 3)) -s 8
mock b003 $((port_base + 4)) -s 8 -m other:latest
mock b004 $((port_base + 5)) -s 8 -m lonely:latest
launch_europe() {
	launch europe $europe asia "$(url_of $asia)" '  keys: always' \
	    "  certificate: $work/europe.crt" "  key: $work/europe.key" \
	    backends: \
	    '  - name: b002' "    url: http://127.0.0.1:$((port_base + 3))" \
	    '  - name: b003' "    url: http://127.0.0.1:$((port_base + 4))"
	droverd=$last
}
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes \
    -days 2 -subj /CN=europe -addext subjectAltName=DNS:localhost \
    -keyout "$work/europe.key" -out "$work/europe.crt" 2>/dev/null
launch asia $asia europe "$(url_of $europe)" backends: '  - name: b001' \
    "    url: http://127.0.0.1:$((port_base + 2))" '    slots: 1' \
    '  - name: b004' "    url: http://127.0.0.1:$((port_base + 5))"
launch_europe

# Without a key, the peer is unusable and the reason is shown.
await "europe to refuse asia" peer '.state == "error" and
    (.message | test("refuses the key"))'
put_key() {
	ctl europe key put asia >"$work/asia/key" 2>"$work/advice"
}
await "the key to be created" put_key
# rename OLD NEW: change the host name in asia's URL for europe.
rename() {
	sed -i "s|https://$1:|https://$2:|" "$work/asia/drover.conf"
	ctl asia config reload >/dev/null || fail "config reload failed"
}
# A peer whose certificate has the wrong name receives neither key nor prompts.
rename localhost 127.0.0.1
await "a wrong name to be refused" peer '.state == "down" and
    (.url | test("127.0.0.1"))'
rename 127.0.0.1 localhost
await "europe to respond to asia" peer '.state == "up" and .models == 2'
ctl asia peers >"$work/peers" || fail "droverctl peers exited with status $?"
grep -Eq '^ *europe .* up ' "$work/peers" || fail "$(cat "$work/peers")"
ctl asia -j peers | jq -e '[.. | objects | select(.name? == "europe")][0] |
    .models == 2' >/dev/null || fail "$(ctl asia -j peers)"

# Request a model that asia lacks.
await "europe to serve a request for asia" \
    answered_by asia/@europe $asia other
is_logged() {
	jq -es 'any(.[]; .node == "asia" and .backend == "@europe" and
	    .server == "drover" and .state == "done" and
	    (.why | test("another cluster")))' "$work/asia/state/access.log"
}
await "the request to be in the access log" is_logged
await "the request to be counted" peer '.requests >= 1 and .failures == 0 and
    .limit == 2'
# The OpenAI API is forwarded too.
curl -sS --max-time 20 "http://127.0.0.1:$asia/v1/chat/completions" -d '{
    "model": "other", "messages": [{"role": "user",
    "content": "load 2 3 10"}]}' | jq -e '.choices[0]' >/dev/null ||
    fail "no response in the OpenAI API"
# An unknown model must not cause a forwarding loop.
refused $asia none 404 ||
    fail "an unknown model did not get status 404: $(cat "$work/answer")"

# The local backend is used while it has a free slot.  Then up to two requests
# go to europe, and the rest wait for whichever is free first.
answered_by asia/b001 $asia mock ||
    fail "the request was not served locally: $(cat "$work/answer")"
before=$(seen b002)
# Keep the only local slot busy until a request has overflowed to europe.
generate $asia mock 600 >"$work/occupant" 2>&1 &
occupant=$!
await "the local slot is busy" grep -q '"done":false' "$work/occupant"
grep -qi '^drover-backend: asia/b001' "$work/occupant" ||
    fail "the idle local backend was not used: $(head "$work/occupant")"
for i in 1 2 3 4 5; do
	generate $asia mock 10 >"$work/at.$i" &
	waits="${waits:-} $!"
done
await "europe receives a request" has_seen b002 $((before + 1))
kill $(pgrep -P $occupant)
for pid in $waits; do
	wait "$pid" || fail "the request failed"
done
[ "$(cat "$work"/at.* | grep -c '"done":true')" = 5 ] ||
    fail "not all requests were served: $(cat "$work"/at.*)"
await_within 30 "no request to be in flight" peer '.in_flight == 0'

# A request from another cluster is never forwarded again.
key="Authorization: Bearer $(cat "$work/asia/key")"
await "asia to serve a request for europe" \
    answered_by europe/@asia $europe lonely \
    -H "$key"
! answered_by '.*' $europe lonely -H "$key" -H 'Drover-Hops: 1' &&
    grep -q '^HTTP/[0-9.]* 404' "$work/answer" ||
    fail "a request was forwarded twice: $(cat "$work/answer")"

# Stop all of europe in mid-response.  That response is aborted, and requests
# for models that only europe has are refused.
signal_europe() {
	# shellcheck disable=SC2046 # a list
	kill "$1" "$droverd" $(pgrep -P "$droverd")
}
# begin_long: start a one-minute response from europe.
begin_long() {
	rm -f "$work/cut"
	generate $asia other 600 >"$work/cut" 2>"$work/cut.why" &
	cut=$!
	await "a response to begin" grep -q '"done":false' "$work/cut"
}
# curl(1) exits with status 18 if the transfer is incomplete.
must_be_cut() {
	local status=0
	wait $cut || status=$?
	[ $status = 18 ] ||
	    fail "the response was not aborted: $status $(cat "$work/cut.why")"
}
begin_long
signal_europe -STOP
refused $asia other 503 ||
    fail "the request was not refused: $(cat "$work/answer")"
answered_by asia/b001 $asia mock ||
    fail "asia cannot serve its own model: $(cat "$work/answer")"
must_be_cut
await_within 30 "europe to be silent" peer '.state == "silent"'
refused $asia other 503 ||
    fail "the request was not refused: $(cat "$work/answer")"
answered_by asia/b001 $asia mock ||
    fail "asia cannot serve its own model: $(cat "$work/answer")"
signal_europe -CONT
await "europe to recover" answered_by asia/@europe $asia other

# Kill europe with a request in flight.  Requests that need it are refused.
begin_long
# A running router could notice the death of droverd, and end its streams.
signal_europe -STOP
signal_europe -KILL
must_be_cut
refused $asia other 503 ||
    fail "the request was not refused: $(cat "$work/answer")"
answered_by asia/b001 $asia mock ||
    fail "asia cannot serve its own model: $(cat "$work/answer")"
await "europe to be down" peer '.state == "down" and .failures >= 1'
launch_europe
await "europe to be back" answered_by asia/@europe $asia other
