#!/bin/bash
# Test HTTP/2 with and without TLS.  Each request on a connection has its own
# flow control and lifetime, as if it had its own connection.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
command -v openssl >/dev/null || skip "openssl is not installed"
curl --version | grep -q '^Features:.* HTTP2' || skip "curl has no HTTP/2"

# With the latency target below, the default queue time would be 30 s.
launch_router 2 "request_size: 4MiB" "idle_time: 3s" "queue_time: 1h"
router=http://127.0.0.1:$router_port
log=$work/state/access.log
has_logged() {
	grep -q "$1" "$log"
}

# ask PATH [CURL OPTION...]: set $told to the status and HTTP version, and save
# the body in $work/answer.
ask() {
	local path=$1
	shift
	told=$(curl -sS --max-time 20 -o "$work/answer" -D "$work/head" \
	    -w '%{http_code} %{http_version}' "$@" "$router$path")
}
must_tell() {
	ask "${@:2}" && [ "$told" = "$1" ] ||
	    fail "${*:2}: $told, not $1: $(cat "$work/head" "$work/answer")"
}
generates() {
	echo "{\"model\": \"mock\", \"stream\": $1, \"prompt\": \"load $2\"}"
}
# client WHAT [ARGUMENT...]: run a scenario of http2-client.py.
client() {
	timeout 200 python3 "$tests/helpers/http2-client.py" "${router%%:*}" \
	    "$router_port" "$@"
}
must_say() {
	[ "$(client "${@:2}")" = "$1" ] || fail "${*:2}: not '$1'"
}

for path in /api/generate /v1/completions; do
	for stream in true false; do
		ask $path --http1.1 -d "$(generates $stream '5 20 0')"
		sed 's/b00.-//g' "$work/answer" >"$work/before"
		must_tell "200 2" $path --http2-prior-knowledge \
		    -d "$(generates $stream '5 20 0')"
		sed 's/b00.-//g' "$work/answer" | cmp - "$work/before" ||
		    fail "$path has a different response in HTTP/2"
	done
done
must_tell "200 2" /api/version --http2-prior-knowledge -I
must_tell "404 2" /nowhere --http2-prior-knowledge
must_tell "405 2" /api/chat --http2-prior-knowledge
grep -q '^allow: POST' "$work/head" || fail "no Allow: $(<"$work/head")"
await "a line of the log" has_logged '"http":"2","method":"POST"'
await "the tokens in the log" has_logged \
    '"http":"2".*"path":"/api/generate".*"tokens":20,'

# Send bodies larger than the flow control window, with and without a length.
head -c 3000000 /dev/zero | tr '\0' x >"$work/long"
{
	printf '{"model": "mock", "stream": false, "prompt": "load 7 1 0 '
	cat "$work/long"
	printf '"}'
} >"$work/body"
must_tell "200 2" /api/generate --http2-prior-knowledge -d "@$work/body"
must_tell "200 2" /api/generate --http2-prior-knowledge -X POST \
    -T - <"$work/body"
cat "$work/long" "$work/long" >"$work/longer"
must_tell "413 2" /api/show --http2-prior-knowledge -d "@$work/longer"
must_tell "413 2" /api/show --http2-prior-knowledge -X POST \
    -T - <"$work/longer"

# Cancelling one stream does not affect the connection.
has_left() {
	cat "$work"/b00?.seen | grep -q ' left '
}
must_say "then 200" cancel
await_within 30 "the backend to be left" has_left
await "a cancelled request" has_logged '"http":"2".*"state":"cancelled"'

must_say "goaway 0 last 1 closed" idle

# A client that does not read stalls only its own backend request.
tokens() {
	local port sum=0
	for port in $((port_base + 1)) $((port_base + 2)); do
		sum=$((sum + $(curl -s "127.0.0.1:$port/mock" | jq .tokens)))
	done
	echo $sum
}
stands() {
	local before
	before=$(tokens)
	sleep 0.3	# the interval in which nothing may move
	[ "$(tokens)" = "$before" ]
}
before=$(tokens)
mkfifo "$work/go"
client stall 20000 <"$work/go" >"$work/stalled" &
stalled=$!
started="$started $stalled"
exec 4>"$work/go"
await_within 20 "a concurrent request" grep -q 'another 200' "$work/stalled"
await "the backend to stall" stands
[ $(($(tokens) - before)) -lt 150000 ] ||
    fail "the router buffered the whole response"
echo go >&4
wait $stalled || fail "the client exited with $?"
grep -q whole "$work/stalled" ||
    fail "the response is incomplete: $(<"$work/stalled")"

# After a reload or a router replacement, running streams complete and the
# client is told to use a new connection.
all_behave() {
	behave $((port_base + 1)) "$1"
	behave $((port_base + 2)) "$1"
}
stays() {
	# The previous client printed the same lines.
	: >"$work/stays"
	all_behave good
	client stay >>"$work/stays" &
	started="$started $!"
	await "a running request" grep -q runs "$work/stays"
}
has_ended() {
	stayed=$(tr '\n' ' ' <"$work/stays")
	[[ $stayed = "runs goaway 0 last any goaway 0 last 1 whole closed " ]]
}
# The stream is completed only after the client has received both notices.
await_goaway() {
	await "the client to be asked to leave" grep -q 'last 1$' \
	    "$work/stays"
	all_behave hurry
	await "the stream to complete" has_ended
}
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes \
    -days 2 -subj /CN=router -keyout "$work/router.key" \
    -out "$work/router.crt" 2>/dev/null
stays
kill -USR2 "$droverd"
await_goaway
stays
sed -i "s|^router:\$|&\\n  certificate: $work/router.crt\\n  key: $work/router.key|" \
    "$work/drover.conf"
kill -HUP "$droverd"
await_goaway

# Over TLS, the protocol is negotiated with ALPN.
router=https://127.0.0.1:$router_port
must_tell "200 2" /api/version -k --http2
must_tell "200 1.1" /api/version -k --http1.1
must_tell "200 2" /api/generate -k --http2 -d "$(generates true '5 20 10')"
# Send fifty concurrent requests on one connection.
options=(-sS -Z --parallel-max 50)
for i in $(seq 50); do
	options+=(-k --http2 -o "$work/many.$i"
	    -d "$(generates true "$i 30 10")" "$router/api/generate")
	[ "$i" = 50 ] || options+=(--next -sS)
done
curl "${options[@]}" || fail "curl exited with $?"
lacks=$(grep -L '"done":true' "$work"/many.*) || true
[ -z "$lacks" ] || fail "incomplete response: $lacks: $(tail -n 3 "$log")"

# Check the limits on streams, header size and resets.  A latency target keeps
# the concurrency low, so that most of the streams are queued.
echo 'routes: [{model: mock, ttft: 1h}]' >>"$work/drover.conf"
kill -HUP "$droverd"
has_target() {
	"$bin/droverstat" -d "$work/run" -j |
	    jq -e '.tables.route | all(.limited_by == "ttft/tpot")'
}
await "the target to apply" has_target
must_say "answered 100 refused 20 told" crowd 120
must_say "$(printf 'large 431\nsplit refused\nthen 200')" large 40000
must_say "goaway 11" reset 2000
must_tell "200 2" /api/version -k --http2

# HTTP/2 can be disabled.
sed -i 's/^router:$/&\n  http2: false/' "$work/drover.conf"
kill -HUP "$droverd"
is_off() {
	ask /api/version -k --http2 && [ "$told" = "200 1.1" ]
}
await "only HTTP/1.1 to be offered" is_off
