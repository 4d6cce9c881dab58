#!/bin/bash
# The model's template allows a system message only at the start, but Claude
# Code and Codex CLI send further ones.  llama-server rejects their requests and
# any retries, while people chat with the same model.
# Source: github.com/ggml-org/llama.cpp, issues 20733, 27107 and 27367;
# github.com/ollama/ollama, issues 16988 and 17774.
# Right outcome: each agent completes, or fails at most 10 s later than directly
# and shows the template's error if it does so directly.  Every chat completes.
# The trace names the template's error, and no fault says that the server or the
# model is broken.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

direct=http://127.0.0.1:11500
message='must be at the beginning'

# talk NAME URL: Send a chat every second until the agents have exited.
talk() {
	until
		curl -fsSN --max-time 60 -A chat/1 "$2/v1/chat/completions" \
		    -H 'Content-Type: application/json' -d '{
		    "model": "qwen3-coder", "stream": true, "max_tokens": 16,
		    "messages": [{"role": "user", "content": "Hello"}]}' |
		    finds -F '[DONE]' && echo ok || echo failed
		[ -e "$work/stop" ]
	do
		sleep 1
	done >"$work/chats-$1"
}

# run_agents NAME URL: Claude Code's ten retries would take three minutes.
run_agents() {
	agent_seconds=60 run_agent "claude-$1" claude "$2" \
	    'What do the notes say?' --tools Bash \
	    --settings '{"env": {"CLAUDE_CODE_MAX_RETRIES": "5"}}' &
	pids+=($!)
	agent_seconds=60 run_agent "codex-$1" codex "$2" \
	    'What do the notes say?' &
	pids+=($!)
}

run_time() {
	tail -n 1 "$work/$1.out" | awk '{ print $(NF - 1) }'
}

no_worse() {
	grep -q "$intact" "$work/$1-drover.out" && return
	grep -q "$intact" "$work/$1-direct.out" && return 1
	[ "$(run_time "$1-drover")" -le $(($(run_time "$1-direct") + 10)) ] ||
	    return
	no_match -q "$message" "$work/$1-direct.out" ||
	    grep -q "$message" "$work/$1-drover.out"
}

# Some requests do fail, so requests.failing would be true.
server_not_broken() {
	local faults classes='backend\.(down|crash|stuck|badoutput)'
	faults=$(droverctl -j faults --closed) &&
	    ! finds -E "\"($classes|model\.(failing|unavailable))\"" \
	    <<<"$faults"
}

cat >"$work/strict.jinja" <<END
{%- for item in messages -%}
{%- if item.role in ['system', 'developer'] and not loop.first -%}
{{- raise_exception('System message $message.') -}}
{%- endif -%}
{%- endfor -%}
END
agent_server llama-server
curl -fsS "$real_url/props" | jq -je .chat_template >>"$work/strict.jinja"
agent_reset
agent_server llama-server 8080 --chat-template-file "$work/strict.jinja"
# shellcheck disable=SC2119
agent_node
# This server is not a backend, so both runs can take place at the same time.
agent_server llama-server 11500 --chat-template-file "$work/strict.jinja"

pids=()
run_agents direct "$direct"
run_agents drover "$router"
talk direct "$direct" &
talkers=($!)
talk drover "$router" &
talkers+=($!)
wait "${pids[@]}"
touch "$work/stop"
wait "${talkers[@]}"

for name in claude codex; do
	show_agent "$name-direct"
	show_agent "$name-drover"
done
grep -q "$message" "$work/server-11500.log" "$work"/*-direct.out ||
    fail 'the template rejected no request'
no_match -q failed "$work/chats-direct" || fail 'a direct chat failed'
echo "== chats through drover: $(sort "$work/chats-drover" | uniq -c | xargs)"
show_requests
expect 'Claude Code is no worse off' no_worse claude
expect 'Codex is no worse off' no_worse codex
expect 'every chat completes' \
    test "$(grep -c failed "$work/chats-drover")" -eq 0
id=$(last_id '.status >= 400 and .status != 499 and
    (.path == "/v1/messages" or .path == "/v1/responses")')
if [ "$id" != null ]; then
	show trace "$id"
	expect "the trace names the template's error" \
	    output_has "$message" droverctl trace "$id"
fi
expect 'the server is not called broken' server_not_broken
conclude
