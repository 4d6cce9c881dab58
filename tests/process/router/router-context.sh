#!/bin/bash
# When clients request different context lengths, Ollama reloads its model only
# for a longer one.  If a route sets the context length, the model is loaded
# once.  A length that keeps growing is rounded up.  The trace names reloads,
# truncated prompts and failed pulls.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
allow_crash HANG core

command -v jq >/dev/null || skip "jq is not installed"
real_install

# ask [OPTION]
ask() {
	curl -fsS --max-time 60 -A "${agent:-curl}" -H "X-Request-Id: ${id:-}" \
	    "$router/api/generate" -d '{"model": "tiny",
	    "prompt": "a", "options": {"num_predict": 1'"$1"'}}' \
	    >>"$work/answers.txt" || fail "no response with $1"
}

loads() {
	grep -c 'msg="loaded runners"' "$work/server-$real_port.log" || true
}

shows_context() {
	"$bin/droverstat" -d "$work/run" -j | jq -e ".tables.model[] |
	    select(.state == \"loaded\") | .context == $1"
}

# await_context TOKENS: wait until the router knows the loaded context length.
await_context() {
	await "a context of $1" shows_context "$1"
	barrier
}

real_start ollama 0 OLLAMA_CONTEXT_LENGTH=4096
router_run 'backends:' '  - name: tiny' "    url: $real_url"
# Do not wait with a request, from which the router could learn the default
# length.
await "the router to list the model" output_has '"tiny:latest"' \
    curl -sS "$router/api/tags"
ask ', "num_ctx": 8192'
await_context 8192
before=$(loads)
for context in 2048 4096 512 8192 1024 3000; do
	ask ", \"num_ctx\": $context"
done
[ "$(loads)" = "$before" ] || fail "loaded $(loads) times"
# A request without num_ctx reveals the server's default length.
ask ''
await_context 4096
ask ', "num_ctx": 8192'
await_context 8192
# The router samples the loaded length only periodically, and may have missed
# it.
nobody_has_it_loaded() {
	before=$(loads)
	for context in '' ', "num_ctx": 8192' '' ', "num_ctx": 6000' ''; do
		ask "$context"
	done
	[ "$(loads)" = "$before" ]
}
await "the router to learn the usual context size" nobody_has_it_loaded

loaded_context() {
	curl -fsS "$real_url/api/ps" | jq '.models[0].context_length'
}
# traces ID PATTERN
traces() {
	local trace=("$bin/droverctl" -d "$work/run" trace "$1")
	(await_within 30 "the trace of $1 to show \"$2\"" output_has "$2" \
	    "${trace[@]}") || fail "$("${trace[@]}" 2>&1 | tr -s ' \n' ' ')"
}

# Each client has a constant length, although the second one is a little longer.
for context in 8300 8400 8400; do
	agent=constant-$context ask ", \"num_ctx\": $context"
	[ "$(loaded_context)" = "$context" ] ||
	    fail "a constant length of $context became $(loaded_context)"
done
before=$(loads)
for context in 8933 8968 9000 8700 9033 10900; do
	agent=aider id=turn-$context ask ", \"num_ctx\": $context"
done
[ "$(loads)" = $((before + 2)) ] && [ "$(loaded_context)" = 11008 ] ||
    fail "$(($(loads) - before)) loads ended with $(loaded_context) tokens"
traces turn-8968 'reloaded, as num_ctx changed from 8933 to 11008'
traces turn-9000 'done, HTTP 200'
output_lacks reloaded "$bin/droverctl" -d "$work/run" trace turn-9000 ||
    fail 'the trace reports a reload that did not happen'

# An agent loads the default length, which the table does not show at once.
curl -fsS "$router/v1/messages" -d '{"model": "tiny",
    "max_tokens": 1, "messages": [{"role": "user", "content": "a"}]}'
ask ', "num_ctx": 2048'
[ "$(loaded_context)" = 4096 ] ||
    fail "a shorter length has replaced the default: $(loaded_context)"

# After an unload, a short length is not raised to the one that the table still
# shows.  The core is paused so that it cannot update the table.
await_context 4096
ask ', "num_ctx": 4096'
core=$(pid_of core)
kill -STOP "$core"
curl -fsS -o /dev/null "$router/api/generate" \
    -d '{"model": "tiny", "keep_alive": 0}'
is_unloaded() {
	[ "$(loaded_context)" = null ]
}
await 'the model to be unloaded' is_unloaded
curl -fsS -H 'X-Request-Id: long' "$router/api/generate" -d '{"model": "tiny",
    "options": {"num_predict": 1, "num_ctx": 256},
    "prompt": "'"$(printf 'on we go %.0s' {1..500})"'"}' >/dev/null
# droverd may have replaced the silent core.
kill -CONT "$core" || true
[ "$(loaded_context)" = 256 ] ||
    fail "after an unload, a length of 256 became $(loaded_context)"
traces long 'truncated to fit the context of 256 tokens'

# Nothing listens on the port of this registry.
missing=127.0.0.1:$(free_port)/library/missing
curl -sS -H 'X-Request-Id: pull' "$router/api/pull" \
    -d "{\"model\": \"$missing\", \"insecure\": true}"
traces pull '^The request failed after .*connection refused'
curl -sS -H 'X-Request-Id: download' -d '{"insecure": true}' \
    "$router/api/v1/models/$missing/download"
traces download '^The pull failed: '
kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"

router_run 'routes:' '  - model: "*"' '    context: 4096' 'backends:' \
    '  - name: tiny' "    url: $real_url"
await "the router to serve the backend's model" model_answers
before=$(loads)
for context in ', "num_ctx": 9000' '' ', "num_ctx": 512'; do
	ask "$context"
done
[ "$(loads)" = "$before" ] || fail "loaded $(loads) times, not $before"
