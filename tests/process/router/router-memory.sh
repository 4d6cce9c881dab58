#!/bin/bash
# While the memory for large bodies is reserved, further large requests wait
# unread and smaller ones are served.  A stalled upload loses its reservation,
# and the waiting bodies then finish, with either framing and either protocol.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

launch_router 1 'request_size: 1GiB'
url=http://127.0.0.1:$router_port/api/generate

# write_body FILE BYTES
write_body() {
	{
		printf '{"model": "mock", "prompt": "a", "padding": "'
		head -c "$2" /dev/zero | tr '\0' a
		printf '"}'
	} >"$work/$1"
}

# post NAME CURL_OPTION...: store the response in NAME.out.
post() {
	curl -sS --max-time 300 -H 'Expect:' -o "$work/$1.out" "${@:2}" "$url"
}

is_served() {
	grep -q '"done": *true' "$work/$1.out"
}

# are_waiting COUNT: succeed if that many requests of the client "large" wait
# for memory.
are_waiting() {
	"$bin/droverstat" -d "$work/run" -j -t request |
	    jq -e "[.tables.request[] | select(.id == \"large\") |
	    select(.why | test(\"memory\"))] | length == $1"
}

has_waiting_upload() {
	"$bin/droverstat" -d "$work/run" -j -t request |
	    jq -e 'any(.tables.request[]; .why | test("memory"))'
}

write_body small 100
write_body medium 400000
write_body large 3000000

# Four such bodies exceed the largest budget.  None is ever sent.
uploads=()
for i in 1 2 3 4; do
	exec {fd}<>"/dev/tcp/127.0.0.1/$router_port"
	uploads+=("$fd")
	printf '%s\r\n' 'POST /api/generate HTTP/1.1' 'Host: localhost' \
	    'Expect: 100-continue' "Content-Length: $((1 << 30))" '' >&"$fd"
	[ "$i" -gt 1 ] || read -r -t 60 -u "$fd" line
done
[[ $line == 'HTTP/1.1 100 '* ]] || fail "the first upload got: $line"
await_within 25 "an upload to wait" has_waiting_upload

# send_large NAME CURL_OPTION...: the uploads must not stay open in the child.
pids=()
send_large() {
	(
		for fd in "${uploads[@]}"; do
			exec {fd}>&-
		done
		post "$@" -H 'X-Request-Id: large' <"$work/large"
	) &
	pids+=($!)
	started="$started $!"
}
send_large sized --data-binary @-
send_large chunked -X POST -T -
send_large sized2 --http2-prior-knowledge --data-binary @-
send_large chunked2 --http2-prior-knowledge -X POST -T -
await_within 25 "the large requests to wait" are_waiting 4

post late -H 'Drover-Deadline-Ms: 100' --data-binary "@$work/large"
grep -q 'short of memory' "$work/late.out" ||
    fail "the request with a deadline: $(cat "$work/late.out")"

for name in small medium; do
	post "$name" --data-binary "@$work/$name"
	is_served "$name" || fail "the $name request: $(cat "$work/$name.out")"
	post "$name" -X POST -T - <"$work/$name"
	is_served "$name" ||
	    fail "the chunked $name request: $(cat "$work/$name.out")"
done

timeout 200 grep -q '^HTTP/1.1 408 ' <&"${uploads[0]}" ||
    fail "the stalled upload did not time out"
for fd in "${uploads[@]}"; do
	exec {fd}>&-
done
wait "${pids[@]}"
for name in sized chunked sized2 chunked2; do
	is_served "$name" || fail "the request $name: $(cat "$work/$name.out")"
done
