#!/bin/bash
# The router rejects ambiguous and malformed requests, including request
# smuggling attempts.  The backend sees neither a smuggled request nor any part
# of a rejected one.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

launch_router 1 'idle_time: 1h'
router=$(router_pid)

# send BYTES: send a printf format to the router and print the response.  It is
# written line by line, so the writing subshell gets SIGPIPE if the router has
# closed the connection.
send() {
	exec 3<>"/dev/tcp/127.0.0.1/$router_port"
	# shellcheck disable=SC2059
	(printf "$1") >&3 2>/dev/null || true
	timeout "${patience:-5}" cat <&3 2>/dev/null | tr -d '\0' || true
	exec 3<&- 3>&-
}

# An incomplete request times out.  The head's timeout must be the shorter one:
# an incomplete body that was sent earlier must still be pending when the head
# is dropped.
(
	exec 4<>"/dev/tcp/127.0.0.1/$router_port"
	printf '%s\r\n' 'POST /api/chat HTTP/1.1' 'Host: [::1]' \
	    'Content-Length: 2' '' >&4
	sleep 1
	patience=60 send 'POST /api/chat HTTP/1.1\r\nHost: [::1]\r\nX-A' \
	    >"$work/slow.out"
	read -r -t 0 -u 4 || : >"$work/slow.first"
) &
slow=$!

# The router stops reading from a client that never reads its responses.
(
	exec 3<>"/dev/tcp/127.0.0.1/$router_port"
	timeout 5 head -c 200000000 < <(yes $'GET / HTTP/1.1\r\nHost: x\r\n\r') \
	    >&3 2>/dev/null &&
	    echo "200 MB of requests were read" >"$work/deaf.out"
) &
deaf=$!

asked=0
# refused WHAT BYTES: the request must get an error or no response, and must not
# reach the backend.
refused() {
	local answer
	asked=$((asked + 1))
	answer=$(send "$2" | head -n 1)
	case $answer in
	'HTTP/1.1 4'??' '*|'HTTP/1.1 50'[15]' '*|'') ;;
	*)	fail "$1 was accepted: $answer" ;;
	esac
	no_match -qE ' (got|smuggled) 666 |/hidden' "$work/b001.seen" ||
	    fail "$1 reached the backend: $(tail -n 3 "$work/b001.seen")"
	return 0
}

# The checks look for request id 666 in the backend's log.
body='{"model":"mock","prompt":"load 666 1 0"}'
length=${#body}
post='POST /api/generate HTTP/1.1\r\nHost: [::1]\r\n'
hidden='GET /hidden HTTP/1.1\r\nHost: [::1]\r\n\r\n'
chunk="28\r\n$body\r\n0\r\n\r\n"
chunked='Transfer-Encoding: chunked\r\n'
counted="Content-Length: $length\r\n"
end='\r\n'

# The valid forms succeed, which shows that the others fail because of their
# defect.
patience=20
send "$post${counted}Connection: close\r\n$end$body" >"$work/sound.out"
grep -q '^HTTP/1.1 200' "$work/sound.out" || fail "$(cat "$work/sound.out")"
send "$post${chunked}Connection: close\r\n$end$chunk" >"$work/sound.out"
grep -q '^HTTP/1.1 200' "$work/sound.out" || fail "$(cat "$work/sound.out")"
send "$post${chunked}Connection: close\r\n${end}\
28;a=\"b\"\r\n$body\r\n0\r\nX-Sum: 1\r\n\r\n" >"$work/sound.out"
grep -q '^HTTP/1.1 200' "$work/sound.out" || fail "$(cat "$work/sound.out")"
[ "$(grep -c ' got 666 ' "$work/b001.seen")" = 3 ] ||
    fail "expected three requests at the backend"
unset patience
# Truncate in place, because the backend has the file open.
: >"$work/b001.seen"

# Conflicting or invalid lengths.
refused "length, then chunks" \
    "$post$counted$chunked$end$chunk$hidden"
refused "chunks, then length" \
    "$post${chunked}Content-Length: 4\r\n$end$chunk$hidden"
refused "two lengths" \
    "$post${counted}Content-Length: 4\r\n$end$body$hidden"
refused "the same length twice" "$post$counted$counted$end$body"
refused "a list of lengths" \
    "${post}Content-Length: $length, $length\r\n$end$body"
for value in +$length -1 0x28 '4 0' '' 99999999999999999999 "$length," \
    "\"$length\"" 40.0 1e2; do
	refused "length $value" "${post}Content-Length: $value\r\n$end$body"
done

# Encodings that only some parsers treat as chunked.
for value in xchunked 'chunked, identity' identity 'gzip, chunked' \
    'chunked, chunked' 'chunked\x0b' '\x0bchunked' '"chunked"' 'chunked;q=1' \
    'chunk' 'cow' ''; do
	refused "encoding $value" \
	    "${post}Transfer-Encoding: $value\r\n$end$chunk$hidden"
done
refused "two encodings" \
    "$post${chunked}Transfer-Encoding: identity\r\n$end$chunk$hidden"
refused "chunks of HTTP/1.0" \
    "POST /api/generate HTTP/1.0\r\nHost: [::1]\r\n$chunked$end$chunk$hidden"

# Header lines that parsers may split differently.
refused "a blank before the colon" \
    "${post}Transfer-Encoding : chunked\r\n$end$chunk$hidden"
refused "a tab before the colon" \
    "${post}Content-Length\t: $length\r\n$end$body"
refused "a folded header" \
    "${post}X-A: b\r\n $chunked$end$chunk$hidden"
refused "a folded encoding" \
    "${post}Transfer-Encoding:\r\n chunked\r\n$end$chunk$hidden"
refused "a blank before the first header" \
    "POST /api/generate HTTP/1.1\r\n Host: [::1]\r\n$counted$end$body"
refused "LF alone in a header" \
    "${post}X-A: b\nTransfer-Encoding: chunked\r\n$end$chunk$hidden"
refused "LF alone everywhere" \
    "POST /api/generate HTTP/1.1\nHost: [::1]\n\
Content-Length: $length\n\n$body"
refused "LF alone at the end" "$post$counted\n$body"
refused "CR alone in a header" \
    "${post}X-A: b\rTransfer-Encoding: chunked\r\n$end$chunk$hidden"
refused "CR twice" "${post}X-A: b\r\r\n$counted$end$body"
refused "NUL in a value" "${post}X-A: b\0c\r\n$counted$end$body"
refused "NUL in a name" "${post}X\0-A: b\r\n$counted$end$body"
refused "a control character" "${post}X-A: \x1b[2J\r\n$counted$end$body"
refused "no colon" "${post}Hello\r\n$counted$end$body"
refused "no name" "${post}: b\r\n$counted$end$body"
refused "a name of two words" "${post}X A: b\r\n$counted$end$body"

# Invalid hosts and targets.
refused "two hosts" "${post}Host: y\r\n$counted$end$body"
refused "no host" "POST /api/generate HTTP/1.1\r\n$counted$end$body"
for value in 'x/y' 'a@b' 'x y' 'x,y' 'x?y' 'x#y'; do
	refused "host $value" "POST /api/generate HTTP/1.1\r\nHost: $value\r\n\
$counted$end$body"
done
for target in http://other/api/generate //other/api/generate other:80 '*' \
    /api/../api/generate /api/%%2e%%2e/api/generate '/api\\generate' \
    /api/generate%%00 /api/generate%%0d%%0aX-A:b '/api/gener%%' api/generate \
    '/api/./generate' '/api/generate#a'; do
	refused "target $target" \
	    "POST $target HTTP/1.1\r\nHost: [::1]\r\n$counted$end$body"
done
refused "CONNECT" "CONNECT other:80 HTTP/1.1\r\nHost: other:80\r\n$end$hidden"

# Invalid request lines.
for line in 'POST  /api/generate HTTP/1.1' 'POST /api/generate  HTTP/1.1' \
    'POST\t/api/generate\tHTTP/1.1' 'post /api/generate HTTP/1.1' \
    'PO ST /api/generate HTTP/1.1' 'POST /api/generate HTTP/1.2' \
    'POST /api/generate HTTP/2.0' 'POST /api/generate HTTP/1.1 ' \
    'POST /api/generate http/1.1' 'POST /api/generate HTTP/11.1' \
    'POST /api/generate HTTP/1.1x' 'POST /api/generate' ' POST / HTTP/1.1' \
    'POST /api/generate?a b HTTP/1.1' 'POST /api/generate\x01 HTTP/1.1'; do
	refused "$line" "$line\r\nHost: [::1]\r\n$counted$end$body"
done
# HTTP/2 starts at the first empty line of its preface, so the router may send
# its settings then.  If the rest is wrong, it must close the connection before
# an earlier, incomplete head times out.
exec 4<>"/dev/tcp/127.0.0.1/$router_port"
printf 'GET / HTTP/1.1\r\nX-A' >&4
exec 3<>"/dev/tcp/127.0.0.1/$router_port"
printf 'PRI * HTTP/2.0\r\n\r\n' >&3
[ "$(timeout 20 head -c 4 <&3 | od -An -tx1 -j3)" = ' 04' ] ||
    fail "no SETTINGS after a split HTTP/2 preface"
(printf 'SN\r\n\r\n') >&3 2>/dev/null || true
timeout 60 cat <&3 >/dev/null 2>&1 || true
! read -r -t 0 -u 4 || fail "a wrong HTTP/2 preface was not disconnected"
exec 3<&- 4<&-
# An invalid preface that arrives in one write gets no response.
printf 'PRI * HTTP/2.0\r\n\r\nSN\r\n\r\n' >"$work/preface"
exec 3<>"/dev/tcp/127.0.0.1/$router_port"
cat "$work/preface" >&3
timeout 5 cat <&3 >"$work/preface.out" 2>/dev/null || true
exec 3<&-
[ ! -s "$work/preface.out" ] || fail "a wrong HTTP/2 preface got a response"
refused "TLS" '\x16\x03\x01\x00\x05\x01\x00\x00\x01\x00\r\n\r\n'

# Invalid chunks.
for size in '28 ' ' 28' 0x28 -1 +28 '' g 28\\n 10000000000000028 \
    28_ '28;\n' '28\r' 2\ 8; do
	refused "chunk of $size" \
	    "$post$chunked$end$size\r\n$body\r\n0\r\n\r\n$hidden"
done
refused "a chunk that is longer" "$post$chunked${end}4\r\n$body\r\n0\r\n\r\n"
refused "a chunk that is shorter" \
    "$post$chunked${end}20\r\n$body\r\n0\r\n\r\n$hidden"
refused "a length in a trailer" \
    "$post$chunked${end}28\r\n$body\r\n0\r\nContent-Length: 4\r\n\r\n$hidden"
refused "LF alone after a chunk" \
    "$post$chunked${end}28\r\n$body\n0\r\n\r\n$hidden"

# Oversized requests.
long=$(printf '%070000d' 0)
refused "a long header" "${post}X-A: $long\r\n$counted$end$body"
refused "a long target" \
    "POST /$long HTTP/1.1\r\nHost: [::1]\r\n$counted$end$body"
refused "many headers" \
    "$post$(yes 'X-A: b\r' | head -n 2000 | tr -d '\n' |
    sed 's/\\r/\\r\\n/g')$counted$end$body"
refused "an expectation" "${post}Expect: 200-ok\r\n$counted$end$body"

# Two pipelined valid requests get two responses, and the router handles the
# second itself.
patience=20 send \
    "$post$counted$end$body${hidden%"$end"}Connection: close\r\n$end" \
    >"$work/both.out"
[ "$(grep -o 'HTTP/1.1 [0-9]*' "$work/both.out" | xargs)" = \
    'HTTP/1.1 200 HTTP/1.1 404' ] ||
    fail "wrong statuses for two requests: $(cat "$work/both.out")"
no_match -q /hidden "$work/b001.seen" || fail "an unknown path was forwarded"

wait $slow
[ ! -s "$work/slow.out" ] || grep -q '^HTTP/1.1 4' "$work/slow.out" ||
    fail "wrong response to slow headers: $(cat "$work/slow.out")"
[ -e "$work/slow.first" ] ||
    fail "a client with slow headers was not disconnected"
wait $deaf || true
[ ! -s "$work/deaf.out" ] || fail "$(cat "$work/deaf.out")"
[ "$(router_pid)" = "$router" ] || fail "the router exited"
answers "$router_port" -T 20 >/dev/null || fail "the router no longer responds"
echo "$asked requests refused"
