#!/bin/bash
# A request for many embeddings is split across the backends that have the
# model, and the merged response equals that of a single backend.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
command -v jq >/dev/null || skip "jq is not installed"

put_key() {
	secret=$("$bin/droverctl" -d "$work/run" key put "$@" \
	    2>"$work/advice") && [ -n "$secret" ]
}
# shown TABLE FILTER: apply the jq filter to the rows of the table.
shown() {
	"$bin/droverstat" -1 -d "$work/run" -j -t "$1" | jq -e ".tables.$1 | $2"
}
lists() {
	curl -fsS --max-time 30 -H "X-Api-Key: $secret" "$router/v1/models"
}
# request MODEL COUNT [MEMBERS]: print a request with COUNT distinct inputs.
request() {
	jq -nc "{model: \"$1\", input: [range($2) | \"on we go \" * (. % 3 + 1) +
	    tostring], ${3:-}}"
}
# ask ID PATH JSON
ask() {
	exec curl -sS --max-time 120 -D "$work/head" -o "$work/answer" \
	    -H "X-Api-Key: $secret" -H "X-Request-Id: $1" "$router$2" -d "$3"
}
header() {
	sed -n "s/^$1: \(.*\)\r$/\1/Ip" "$work/head"
}
# logged ID FILTER
logged() {
	await "$1 to be logged" grep -qF "\"id\":\"$1\"" \
	    "$work/state/access.log"
	jq -se "map(select(.id | startswith(\"$1\"))) | length == 1 and
	    (.[0] | $2)" "$work/state/access.log" >/dev/null ||
	    fail "$1 is not logged as $2: $(grep -F "$1" "$work/state/access.log")"
}
# Compare the token count and each vector.  Allow a tolerance, because a
# server's rounding depends on the other inputs in its batch.
is_like_direct() {
	python3 - "$work/direct" "$work/answer" <<-'END' ||
	import array, base64, json, sys
	def numbers(vector):
	    if isinstance(vector, str):
	        return array.array('f', base64.b64decode(vector))
	    return vector
	def read(path):
	    answer = json.load(open(path))
	    if 'data' not in answer:
	        return answer['prompt_eval_count'], answer['embeddings']
	    rows, usage = answer['data'], answer['usage']
	    assert [row['index'] for row in rows] == list(range(len(rows)))
	    assert usage['total_tokens'] == usage['prompt_tokens']
	    return usage['prompt_tokens'], [row['embedding'] for row in rows]
	def is_near(one, other):
	    return type(one) == type(other) and len(one) > 0 and max(abs(a - b)
	        for a, b in zip(numbers(one), numbers(other), strict=True)) < 1e-3
	(tokens, wanted), (counted, got) = map(read, sys.argv[1:])
	assert tokens == counted, (tokens, counted)
	assert not any(is_near(wanted[0], other) for other in wanted[1:])
	assert all(is_near(*pair) for pair in zip(wanted, got, strict=True))
	END
	    fail "$1: the response differs: $(head -c 300 "$work/answer")"
}
# is_split ID PARTS PATH JSON URL [PATH]: the request must be split into PARTS
# and get the same response as from the server at URL.
is_split() {
	curl -sS --max-time 120 -o "$work/direct" "$5${6:-$3}" -d "$4"
	(ask "$1" "$3" "$4")
	is_like_direct "$1"
	[ "$(header drover-parts)" = "$2" ] ||
	    fail "$1: expected $2 parts: $(<"$work/head")"
}
by_both() {
	logged "$1" "(.why | contains(\"n1/${2}1\") and contains(\"n1/${2}2\"))
	    and .prompt_tokens == $(jq '.prompt_eval_count //
	    .usage.prompt_tokens' "$work/direct")"
}

real_install
# A fine-tuned model has the same size, and must get no part.
python3 -c 'import sys
data = open(sys.argv[1], "rb").read()
n = len(data) // 192 * 64
open(sys.argv[2], "wb").write(data[:-n] + data[64 - n:] + data[-n:64 - n])' \
    "$real/tiny.gguf" "$work/tuned.gguf"
# With the prompt cache, the vectors would depend on earlier inputs.
options=(--alias llama --embeddings --pooling mean -np 1 --no-cache-prompt)
real_start llama-server 0 "${options[@]}"
llama1=$real_url pid1=$real_pid
real_start llama-server 0 "${options[@]}"
llama2=$real_url pid2=$real_pid
real_start llama-server 0 "${options[@]}" -m "$work/tuned.gguf"
tuned=$real_url
real_start ollama 0
real_models vectors
ollama1=$real_url
real_post /api/copy '{"source": "vectors", "destination": "whole"}'
real_start ollama 0
router_run '  keys: always' 'backends:' \
    '  - name: llama1' "    url: $llama1" '  - name: llama2' "    url: $llama2" \
    '  - name: tuned' "    url: $tuned" \
    '  - name: ollama1' "    url: $ollama1" \
    '  - name: ollama2' "    url: $real_url" \
    'routes:' '  - model: whole' '    batch: 0' \
    '  - model: llama' '    batch: 4' '    cache: true'
await 'a key' put_key one --concurrency 1
# The router gives up on the parts at a stopped server once that counts as hung.
await 'a long probe timeout' "$bin/droverctl" -d "$work/run" \
    config set backend.probe_timeout 1m -r test
await 'all backends' shown route 'length == 9'
await 'the files to be hashed' shown fingerprint \
    'length == 3 and all(.weights != "")'
await 'the key to be known' lists

is_split ollama-own 2 /api/embed "$(request vectors 33)" "$ollama1"
by_both ollama-own ollama
is_split ollama-base64 2 /v1/embeddings \
    "$(request vectors 40 'encoding_format: "base64"')" "$ollama1"
by_both ollama-base64 ollama
is_split few '' /api/embed "$(request vectors 32)" "$ollama1"
is_split unsplit '' /api/embed "$(request whole 33)" "$ollama1"
is_split llama-own 8 /v1/embeddings "$(request llama 50)" "$llama1"
by_both llama-own llama
is_split again '' /v1/embeddings "$(request llama 50)" "$llama1"
[ "$(header drover-cache)" = hit ] || fail 'the merged response was not cached'
is_split translated 3 /api/embed "$(request llama 11)" "$llama1" /v1/embeddings
by_both translated llama
is_split tokens '' /v1/embeddings \
    '{"model": "llama", "input": [5, 6, 7, 8, 9, 10]}' "$llama1"
# Expect the eight requests above and the one for the model list.
await 'each to be counted once' shown usage '.[0].requests == 9'

# If one part is rejected, its error is the response.
(ask refused /v1/embeddings "$(request llama 12 |
    jq -c '.input[9] = "on we go " * 4000')")
jq -e '.error.message and .data == null' "$work/answer" >/dev/null &&
    grep -q '^HTTP/1.1 [45]' "$work/head" ||
    fail "no error: $(head -c 300 "$work/answer")"
logged refused '.status >= 400'

# running COUNT: succeed if COUNT parts are in flight.
running() {
	shown route "map(select(.model == \"llama\").in_flight) | add == $1"
}
# drover excludes a server that it has seen stopped, until it samples again.
resume() {
	kill -CONT "$pid1" "$pid2"
	await 'a new sample' shown node ".[0].sampled > $(date +%s%N)"
	await 'the backends to be up' shown backend 'all(.state == "up")'
	barrier
}
# ask_stopped ID COUNT PID...: stop the servers, and start a request as $client.
# The core must not see them stopped before the request has been split.
ask_stopped() {
	local core body
	core=$(pgrep -P "$droverd" -x drover-core)
	body=$(request llama "$2")
	kill -STOP "$core" "${@:3}"
	ask "$1" /v1/embeddings "$body" &
	client=$!
	await 'the request to be split' output_has "$1\\.[0-9]" \
	    "$bin/droverstat" -d "$work/run" -S router -t request -c id
	kill -CONT "$core"
}
await 'nothing to run' running 0
ask_stopped leaves 13 "$pid1" "$pid2"
await 'two parts to run' running 2
kill "$client"
logged leaves '.state == "cancelled"'
await 'the parts to end' running 0
resume

is_shared() {
	count=$((count + 1))
	(ask "try$count" /v1/embeddings "$(request llama 8 "user: \"$count\"")")
	(logged "try$count" '.why | contains("llama1") and contains("llama2")')
}
count=0

# An operator can cancel a split request by the ID of a part, or by its own.
for id in by-part.1 by-parent; do
	await 'both backends to get parts again' is_shared
	ask_stopped "${id%.1}" 13 "$pid1" "$pid2"
	await 'a part to be listed' shown request \
	    "any(.id == \"${id%.1}.1\")"
	"$bin/droverctl" -d "$work/run" cancel "$id"
	logged "${id%.1}" '.state == "cancelled" and .status == 499'
	await 'the parts to end' running 0
	resume
done

# When a backend dies with a part in flight, the other backend serves that part.
await 'both backends to get parts again' is_shared
await 'nothing to run' running 0
curl -sS --max-time 120 -o "$work/direct" "$llama1/v1/embeddings" \
    -d "$(request llama 14)"
ask_stopped dies 14 "$pid2"
stays() {
	gone "$client" ||
	    shown route 'any(.backend == "llama2" and .in_flight == 1)'
}
await 'a part to stay in flight' stays
kill -KILL "$pid2"
wait "$client"
is_like_direct dies
logged dies '.attempts == 2'

await 'the backend to be down' shown backend \
    'any(.name == "llama2" and .state == "down")'
is_alone() {
	count=$((count + 1))
	(ask "try$count" /v1/embeddings "$(request llama 8 "user: \"$count\"")")
	grep -q '^HTTP/1.1 200' "$work/head" && [ -z "$(header drover-parts)" ]
}
await 'one backend to get the whole request' is_alone

# A request that was split counts once in the usage report.  The report also
# has the direct requests above, which belong to no key.
counts_once() {
	[ "$("$bin/droverctl" -d "$work/run" -j usage --by key |
	    jq '.usage[] | select(.key == "one").requests')" = \
	    "$(grep -c '"method":"POST"' "$work/state/access.log")" ]
}
await 'usage to match the access log' counts_once
