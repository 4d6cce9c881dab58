#!/bin/bash
# Clients that want contexts of different lengths make an Ollama load its model
# once for each that is longer than before, and only once where a route says
# what all get.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

command -v jq >/dev/null || skip "jq is not installed"
real_install

# ask [OPTION]
ask() {
	curl -fsS --max-time 60 "$router/api/generate" -d '{"model": "tiny",
	    "prompt": "a", "options": {"num_predict": 1'"$1"'}}' \
	    >>"$work/answers.txt" || fail "no answer with $1"
}

loads() {
	grep -c 'msg="loaded runners"' "$work/server-$real_port.log" || true
}

shows_context() {
	"$bin/droverstat" -d "$work/run" -j | jq -e ".tables.model[] |
	    select(.state == \"loaded\") | .context == $1"
}

# await_context TOKENS: the router hears of what is loaded from the core, and
# has heard of it when it knows a key that was made afterwards.
keys=0
await_context() {
	await 30 "a context of $1" shows_context "$1"
	keys=$((keys + 1))
	await 30 'a key' put_key "key$keys"
	await 30 "the router to know of $1" curl -fsS --max-time 20 \
	    -H "X-Api-Key: $secret" "$router/api/tags"
}
put_key() {
	secret=$("$bin/droverctl" -d "$work/run" key put "$1") &&
	    [ -n "$secret" ]
}

real_start ollama 0 OLLAMA_CONTEXT_LENGTH=4096
router_run 'backends:' '  - name: tiny' "    url: $real_url"
# Not by an answer: from that the router may learn what is usual.
await 30 "the router to know the backend" output_has '"tiny:latest"' \
    curl -sS "$router/api/tags"
ask ', "num_ctx": 8192'
await_context 8192
before=$(loads)
for context in 2048 4096 512 8192 1024 3000; do
	ask ", \"num_ctx\": $context"
done
[ "$(loads)" = "$before" ] || fail "loaded $(loads) times"
# What is usual for the server is seen when somebody who says none gets it.
ask ''
await_context 4096
ask ', "num_ctx": 8192'
await_context 8192
# The router looks at that now and then, and may have missed it.
nobody_has_it_loaded() {
	before=$(loads)
	for context in '' ', "num_ctx": 8192' '' ', "num_ctx": 6000' ''; do
		ask "$context"
	done
	[ "$(loads)" = "$before" ]
}
await 60 "the router to know what is usual" nobody_has_it_loaded
kill -TERM "$droverd"
wait "$droverd" || fail "droverd ended with status $?"

router_run 'routes:' '  - model: "*"' '    context: 4096' 'backends:' \
    '  - name: tiny' "    url: $real_url"
await 30 "the router to answer for the backend" model_answers
before=$(loads)
for context in ', "num_ctx": 9000' '' ', "num_ctx": 512'; do
	ask "$context"
done
[ "$(loads)" = "$before" ] || fail "loaded $(loads) times, not $before"
