#!/bin/bash
# Kill a real Ollama's runner during a chat, and then the server itself.
# Another Ollama resumes the response, and the text and token counts equal those
# of an uninterrupted one.  If the model's template closes every message, the
# response cannot be resumed and the client gets the original error.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

command -v jq >/dev/null || skip "jq is not installed"
real_install

backends=('backends:')
for i in 0 1; do
	real_start ollama 0
	pids[i]=$real_pid
	backends+=("  - name: b$i" "    url: $real_url")
done
# create MODEL END: create a model whose template adds END after each non-user
# message.  It is large, so that there is time to interrupt a response.
create() {
	printf 'FROM %s\nPARAMETER num_thread 1\nTEMPLATE """%s"""\n' \
	    "$real/large.gguf" "{{ range .Messages }}{{ .Content }}{{
	    if eq .Role \"user\" }}
{{ else }}$2{{ end }}{{ end }}" >"$work/Modelfile"
	HOME="$work" OLLAMA_HOST="${real_url#http://}" "$real/bin/ollama" \
	    create "$1" -f "$work/Modelfile" >"$work/create.log" 2>&1 ||
	    fail "cannot create the model $1"
}
create open ''
create closed ' the end'
router_run "${backends[@]}"

# Avoid repeated tokens, because Ollama aborts a response that repeats itself.
rules='"temperature": 0, "presence_penalty": 100, "repeat_last_n": 25'
# ask MODEL
ask() {
	curl -sSN --max-time 300 -D "$work/head" "$router/api/chat" -d "{
	    \"model\": \"$1\", \"options\": {$rules, \"num_predict\": 50},
	    \"messages\": [{\"role\": \"user\", \"content\": \"on we go\"}]}"
}
ask_openai() {
	curl -sSN --max-time 300 -D "$work/head" \
	    "$router/v1/chat/completions" -d "{\"model\": \"$1\",
	    \"temperature\": 0, \"presence_penalty\": 2, \"max_tokens\": 50,
	    \"stream\": true, \"stream_options\": {\"include_usage\": true},
	    \"messages\": [{\"role\": \"user\", \"content\": \"on we go\"}]}"
}
# Print only the fields that are the same in every run.
seen() {
	sed -n 's/^data: //; /^{/p' "$1" | jq -c '[.message.content,
	    .choices[0].delta.content, .choices[0].finish_reason, .done_reason,
	    .prompt_eval_count, .eval_count, .usage, .error]'
}
has_lines() {
	[ "$(grep -c content "$work/answer")" -ge "$1" ]
}
# broken runner|server COMMAND...: kill the backend during COMMAND's request.
broken() {
	local how=$1 i
	shift
	while :; do
		: >"$work/answer"
		"$@" >"$work/answer" 2>"$work/curl.log" &
		asks=$!
		await_within 180 'some tokens' has_lines 10
		i=$(sed -n 's|^Drover-Backend: n1/b\([01]\).*|\1|p' \
		    "$work/head")
		pkill -STOP -P "${pids[i]}"
		has_lines 40 || break
		# The response is nearly complete, so try again.
		pkill -CONT -P "${pids[i]}"
		wait "$asks" || true
	done
	if [ "$how" = runner ]; then
		pkill -KILL -P "${pids[i]}"
	else
		kill -KILL "${pids[i]}"
	fi
	wait "$asks" || true
}
model_is_there() {
	ask open | grep -q '"done":true'
}
await 'the router to respond' model_is_there

ask open >"$work/whole"
ask_openai open >"$work/whole-openai"
broken runner ask open
cmp <(seen "$work/whole") <(seen "$work/answer") ||
    fail "the response differs: $(seen "$work/answer")"

broken runner ask closed
no_match -q '"done":true' "$work/answer" || fail 'a closed message was resumed'
tail -n 1 "$work/answer" | grep -q '^{"error":' ||
    fail "no error: $(tail -n 2 "$work/answer")"

broken server ask_openai open
cmp <(seen "$work/whole-openai") <(seen "$work/answer") ||
    fail "the response differs: $(seen "$work/answer")"
await 'the resumptions to be logged' jq -se \
    '[.[] | select(.resumed == 1)] | length == 2' "$work/state/access.log"
