#!/bin/bash
# A blob upload of any size is streamed to Ollama, also on another node, at the
# rate that Ollama accepts.  No router buffers it.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
real_install
real_start ollama 0
first=$real_url first_pid=$real_pid
found_cluster 'backends:' '  - name: ollama' "    url: $first"
real_start ollama 0 "OLLAMA_MODELS=$work/second-models"
seat=--plain join_node n2 'backends:' '  - name: ollama' "    url: $real_url"
await_keys 2
# n1 replaces its router to open the peer port.  Measure the new router.
barrier n1
secret=$(ctl n1 key put deploy --manage 2>"$work/advice") ||
    fail "cannot create a key: $(cat "$work/advice")"

file=$real/large.gguf
[ "$(stat -L -c %s "$file")" -gt 300000000 ] || fail "$file is too small"
routers_are_small() {
	local node most
	for node in n1 n2; do
		most=$(awk '/^VmHWM/ { print $2 }' "/proc/$(pgrep -P \
		    "$(pid_of_node $node)" -x drover-router)/status")
		[ "$most" -lt 300000 ] ||
		    fail "the router of $node used $most kB"
	done
}

# Create a model through the local router, as a user would.
tags() {
	curl -sS --max-time 10 "http://$(router_of n1)/api/tags"
}
await "n1 to have its models" output_has tiny tags
printf 'FROM %s\n' "$file" >"$work/Modelfile"
HOME="$work" OLLAMA_HOST=$(router_of n1) "$real/bin/ollama" create heavy \
    -f "$work/Modelfile" >"$work/create.log" 2>&1 ||
    fail "ollama create failed: $(tail -c 500 "$work/create.log")"
output_has '"heavy:latest"' curl -sS "$first/api/tags" || fail "no such model"
routers_are_small

# put FILE DIGEST [CURL OPTION...]: upload through n2 to n1 and print the
# status.
put() {
	curl -sS --max-time 100 -o "$work/answer" -w '%{http_code}' \
	    -H "Authorization: Bearer $secret" -H 'Drover-Backend: n1/ollama' \
	    -X POST -T "$1" "${@:3}" \
	    "http://$(router_of n2)/api/blobs/sha256:$2"
}
digest_of() {
	sha256sum "$1" | cut -d ' ' -f 1
}
is_put() {
	[ "$(put "$@")" = 201 ]
}
head -c 50000000 "$file" >"$work/part"
part=$(digest_of "$work/part")
await "n2 to accept the key and reach the node" is_put "$work/part" "$part"
for framing in 'Transfer-Encoding: chunked' 'Expect: 100-continue' 'Expect:'; do
	head -c 1000000 /dev/urandom >>"$work/part"
	part=$(digest_of "$work/part")
	code=$(put "$work/part" "$part" -H "$framing")
	[ "$code" = 201 ] || fail "$framing: $code $(cat "$work/answer")"
	curl -sSfI "$first/api/blobs/sha256:$part" >"$work/head" ||
	    fail "$framing: the blob is missing"
done
code=$(put "$work/part" "$(digest_of "$work/Modelfile")")
[ "$code" = 400 ] ||
    fail "status for a wrong digest: $code $(cat "$work/answer")"

# While Ollama reads nothing, the routers stop reading from the client.
position() {
	awk '$1 == "pos:" && $2 > most { most = $2 } END { print most + 0 }' \
	    "/proc/$upload/fdinfo"/*
}
stands_still() {
	local former
	former=$(position)
	sleep 0.3	# the interval in which nothing may move
	[ "$former" -gt 0 ] && [ "$(position)" = "$former" ]
}
cat "$file" "$work/part" >"$work/whole"
whole=$(digest_of "$work/whole")
kill -STOP "$first_pid"
start upload curl -sS --max-time 300 -o "$work/answer" -w '%{http_code}' \
    -H "Authorization: Bearer $secret" -H 'Drover-Backend: n1/ollama' \
    -X POST -T "$work/whole" \
    "http://$(router_of n2)/api/blobs/sha256:$whole"
upload=$last
await "the upload to stall" stands_still
sent=$(position)
kill -CONT "$first_pid"
[ "$sent" -lt 50000000 ] || fail "$sent bytes were sent to a stopped Ollama"
wait "$upload" || fail "the upload failed: $(cat "$work/upload.log")"
[ "$(cat "$work/upload.log")" = 201 ] ||
    fail "wrong final status: $(cat "$work/upload.log" \
    "$work/answer")"
routers_are_small
echo "$sent bytes were on their way to an Ollama that took none"
