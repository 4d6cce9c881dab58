#!/bin/bash
# The router behaves as an HTTP proxy should.  It disables buffering in other
# proxies, rejects a request before reading its body, gives machine-readable
# reasons, and does not forward hop-by-hop headers.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"
command -v jq >/dev/null || skip "jq is not installed"

ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}
# head_has PATTERN: require a matching header in the last response.
head_has() {
	grep -qi -- "$1" "$work/head" || fail "no $1: $(<"$work/head")"
}
head_lacks() {
	no_match -qi -- "$1" "$work/head" || fail "$1: $(<"$work/head")"
}
# ask PATH [CURL OPTION...]: set $status, and save the body in $work/answer.
ask() {
	local path=$1
	shift
	status=$(curl -sS --max-time 20 -o "$work/answer" -D "$work/head" \
	    -w '%{http_code}' "$@" "$router$path")
}
# must_give STATUS PATH [CURL OPTION...]
gives() {
	ask "${@:2}" && [ "$status" = "$1" ]
}
must_give() {
	gives "$@" || fail "$*: $(cat "$work/head" "$work/answer")"
}
# send BYTES: send a printf format on one connection.  Print the response until
# the router closes the connection or $patience seconds have passed.
send() {
	exec 3<>"/dev/tcp/127.0.0.1/$router_port"
	# shellcheck disable=SC2059
	printf "$1" >&3
	timeout "${patience:-10}" cat <&3 || true
	exec 3<&- 3>&-
}

mock_server server ollama 0 small,large loaded=2 \
    'headers={"X-Hop": 1, "Connection": "keep-alive, x-hop", "X-End": 1}'
# run MODE: start a router with that value of router.keys.
run() {
	router_run "  keys: $1" 'backends:' '  - name: tiny' \
	    "    url: $mock_url" '    kind: ollama'
}
generates='{"model": "small", "prompt": "a"}'
run auto
await "a response" gives 200 /api/generate -d "$generates"

# Without this header, nginx buffers 4 or 8 KiB of a stream.
head_has '^X-Accel-Buffering: no'
must_give 200 /api/version
head_lacks '^X-Accel-Buffering'

# Hop-by-hop headers are not forwarded in either direction.
must_give 200 /api/generate -d "$generates" -H 'X-Own: 1' -H 'X-Far: 1' \
    -H 'Connection: x-own, keep-alive'
head_lacks '^X-Hop:'
head_has '^X-End: 1'
mock_control server | jq -e 'map(.headers) |
    any(."x-far" == "1") and all(."x-own" == null)' >/dev/null ||
    fail "the wrong headers were forwarded: $(mock_control server)"

# Errors give the reason in both a header and the body.
must_give 405 /api/chat
head_has $'^Allow: POST\r$'
must_give 405 /api/version -X DELETE
head_has $'^Allow: GET, HEAD\r$'
must_give 415 /api/generate -H 'Content-Encoding: gzip' -d "$generates"
head_has '^Accept-Encoding: identity'
grep -q 'Content-Encoding' "$work/answer" || fail "$(<"$work/answer")"
must_give 200 /api/generate -H 'Content-Encoding: identity' -d "$generates"

# By default, a chat may have as many photos as fit in 100 MiB.
exec 3<>"/dev/tcp/127.0.0.1/$router_port"
printf '%s\r\n' 'POST /api/chat HTTP/1.1' 'Host: localhost' \
    'Content-Length: 100000000' 'Expect: 100-continue' '' >&3
read -r -t 20 line <&3
[[ $line = 'HTTP/1.1 100 '* ]] || fail "a large request was refused: $line"
exec 3<&-

kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"
run always
await "the router to require a key" gives 401 /api/tags

# A request that fails on its header is rejected without waiting for its body.
post='POST /api/generate HTTP/1.1\r\nHost: [::1]\r\n'
send "${post}Content-Length: 100000\r\nExpect: 100-continue\r\n\r\n" \
    >"$work/refused"
head -n 1 "$work/refused" | grep -q '^HTTP/1.1 401' ||
    fail "the request was not refused immediately: $(<"$work/refused")"
send "${post}Transfer-Encoding: chunked\r\n\r\n5\r\nhe" >"$work/refused"
head -n 1 "$work/refused" | grep -q '^HTTP/1.1 401' ||
    fail "the router waited for the chunks: $(<"$work/refused")"
grep -q '^Connection: close' "$work/refused" ||
    fail "the remaining chunks could be read as a request"
# That also holds if the core has to check the token.
await "the core" gives 200 /api/v1/version
send "POST /api/create HTTP/1.1\r\nHost: [::1]\r\nContent-Length: 100000\r\n\
Authorization: Bearer drover-0-0\r\nExpect: 100-continue\r\n\r\n" >"$work/refused"
head -n 1 "$work/refused" | grep -q '^HTTP/1.1 401' ||
    fail "a body was awaited despite a wrong token: $(<"$work/refused")"
# Anyone may send a request to the management API, but not with a large body.
send "POST /api/v1/notes HTTP/1.1\r\nHost: [::1]\r\nContent-Length: 100000\r\n\
Expect: 100-continue\r\n\r\n" >"$work/refused"
head -n 1 "$work/refused" | grep -q '^HTTP/1.1 413' ||
    fail "a large body for the core was not refused: $(<"$work/refused")"
# A small body is discarded, and the next request on the connection is served.
send "${post}Content-Length: 40\r\n\r\n$(printf 'GET /%035d' 0)GET / \
HTTP/1.1\r\nHost: [::1]\r\nConnection: close\r\n\r\n" >"$work/both"
[ "$(grep -o 'HTTP/1.1 [0-9]*' "$work/both" | xargs)" = \
    'HTTP/1.1 401 HTTP/1.1 200' ] || fail "$(<"$work/both")"
# A client that keeps sending a large body and then reads still gets the
# response.  A pause of one second closes the connection, so no process is
# started during the upload.  A stall can cause such a pause as well, so the
# upload is tried three times.  A router that stops reading early fails every
# time.
upload() {
	python3 - "$(printf '%b' "${post}Content-Length: 9000000")" <<'END'
import sys, time
out = sys.stdout.buffer
out.write(sys.argv[1].encode() + b"\r\n\r\n")
for _ in range(30):
    out.write(bytes(300000))
    out.flush()
    time.sleep(0.1)
END
}
tries=1
until exec 3<>"/dev/tcp/127.0.0.1/$router_port" && upload >&3; do
	[ $((tries += 1)) -le 3 ] || fail "the connection was broken"
done
head -n 1 <&3 | grep -q '^HTTP/1.1 401' || fail "no response after a large body"
exec 3<&- 3>&-

# A key sees only the models that it may use.
put_key() {
	secret=$(ctl key put shop --models 'small*' 2>"$work/advice") &&
	    [ -n "$secret" ]
}
await "the key to be created" put_key
key="X-Api-Key: $secret"
await "the router to accept the key and serve the model" \
    gives 200 /v1/models/small -H "$key"
names() {
	jq -r "[$1] | join(\" \")" "$work/answer"
}
for path in /api/tags /api/ps; do
	must_give 200 $path -H "$key"
	[ "$(names '.models[].name')" = small:latest ] ||
	    fail "$path: $(<"$work/answer")"
done
must_give 200 /v1/models -H "$key"
[ "$(names '.data[].id')" = small:latest ] || fail "$(<"$work/answer")"
must_give 200 /v1/models/small -H "$key"
must_give 403 /v1/models/large -H "$key"
must_give 403 /v1/models/none -H "$key"
must_give 403 /api/show -H "$key" -d '{"model": "large"}'
