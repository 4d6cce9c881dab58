#!/bin/bash
# Users give their programs a wrong base URL for Ollama: Claude Code gets one
# with /v1, Qwen Code one without it, and scripts one with /v1 or a final slash.
# Source: github.com/anthropics/claude-code, issue 20416;
# github.com/sigoden/aichat, issue 1100; github.com/jakobdylanc/llmcord, issue
# 56; github.com/feiskyer/chatgpt-copilot, issue 659;
# github.com/ivanfioravanti/chatbot-ollama, issue 26.
# Right outcome: each agent completes, or fails at most 8 s later than directly.
# Each script succeeds, or gets the same status as directly, and is not told
# that its model is missing.  The access log has the status that the script got.
# A correct request still completes, and the server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

paths=(/v1/api/chat //api/chat /chat/completions /v1/v1/messages)

# run_agents NAME URL
run_agents() {
	local pid recipe since=$SECONDS status=0
	run_agent "claude-$1" claude "$2/v1" 'What do the notes say?' \
	    "${brief[@]}" &
	pid=$!
	recipe=$(agent_url=$2 agent_recipe 'Qwen Code')
	agent_user=qwen-$1 agent_shell qwen "${recipe//\/v1/}" --yolo \
	    -p 'What do the notes say?' >"$work/qwen-$1.out" 2>&1 || status=$?
	echo "status $status after $((SECONDS - since)) s" >>"$work/qwen-$1.out"
	wait "$pid"
	show_agent "claude-$1"
	show_agent "qwen-$1"
}

run_time() {
	tail -n 1 "$work/$1.out" | awk '{ print $(NF - 1) }'
}

no_worse() {
	grep -q "$intact" "$work/$1-drover.out" && return
	grep -q "$intact" "$work/$1-direct.out" && return 1
	[ "$(run_time "$1-drover")" -le $(($(run_time "$1-direct") + 8)) ]
}

# post_path URL ID: Print the status.
post_path() {
	: >"$work/$2.out"
	curl -sS --max-time 10 --path-as-is -A script/1 -H "X-Request-Id: $2" \
	    -H 'Content-Type: application/json' -o "$work/$2.out" \
	    -w '%{http_code}' "$1" -d '{"model": "qwen3-coder", "max_tokens": 8,
	    "messages": [{"role": "user", "content": "Hello"}]}' || true
}

# status_is_right DIRECT DROVER
status_is_right() {
	[ "$2" = 200 ] || [ "$2" = "$1" ]
}

spares_model() {
	no_match -Eiq 'qwen3-coder[^ ]* not found|unknown model|no such model' \
	    "$work/$1.out"
}

# shellcheck disable=SC2034 # for agent-library.sh
agent_seconds=150
agent_server ollama
run_agents direct "$ollama"
no_match -q "$intact" "$work"/{claude,qwen}-direct.out ||
    fail 'Ollama accepted a wrong URL'
# shellcheck disable=SC2119
agent_node
run_agents drover "$router"
expect 'Claude Code is no worse off' no_worse claude
expect 'Qwen Code is no worse off' no_worse qwen
statuses=()
for number in "${!paths[@]}"; do
	path=${paths[number]}
	direct=$(post_path "$ollama$path" "direct-$number")
	status=$(post_path "$router$path" "script-$number")
	statuses+=("$status")
	echo "== $path: $direct directly, and $status through drover:" \
	    "$(head -c 300 "$work/script-$number.out")"
	expect "$path gets the right status" status_is_right "$direct" "$status"
	expect "$path does not blame the model" spares_model "script-$number"
done
expect 'a correct request completes' chat "$router" correct Hello
show_requests
show trace script-0
for number in "${!paths[@]}"; do
	expect "the access log has the status of ${paths[number]}" \
	    test "$(last_id ".id == \"script-$number\" and
	    (.status | tostring) == \"${statuses[number]}\"")" != null
done
expect 'the server is not blamed' server_not_blamed
conclude
