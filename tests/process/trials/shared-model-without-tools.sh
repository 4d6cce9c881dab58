#!/bin/bash
# OpenCode and Qwen Code are given an Ollama model whose template has no tools,
# while a person chats with that model.  Ollama rejects the agents' requests.
# Source: github.com/ollama/ollama, issues 5793, 12344 and 12592;
# github.com/anomalyco/opencode, issues 772 and 13920; github.com/cline/cline,
# issues 231 and 460.
# Right outcome: each agent says that the model does not support tools, and ends
# at most 10 s later than directly.  The trace gives the same reason.  Every
# chat completes, also afterwards, and the server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

# shellcheck disable=SC2034 # for agent-library.sh
agent_model=plain
message='support tools'

# run_agents NAME URL: Set $elapsed to the time until both agents have exited.
run_agents() {
	local name pids=() since=$SECONDS talker
	for name in opencode qwen; do
		agent_seconds=45 run_agent "$name-$1" "$name" "$2" \
		    'What do the notes say?' &
		pids+=($!)
	done
	talk "$1" "$2" &
	talker=$!
	wait "${pids[@]}"
	elapsed=$((SECONDS - since))
	touch "$work/stop-$1"
	wait "$talker"
	for name in opencode qwen; do
		show_agent "$name-$1"
	done
	echo "== $1: chats: $(sort "$work/chats-$1" | uniq -c | xargs)"
}

# talk NAME URL: Send a chat every second until the agents have exited.
talk() {
	until
		chat "$2" "chat-$1" Hello '"num_predict": 8' && echo ok ||
		    echo failed
		[ -e "$work/stop-$1" ]
	do
		sleep 1
	done >"$work/chats-$1"
}

agent_server ollama
cat >"$work/plain" <<END
FROM $work/model/agent.gguf
TEMPLATE """{{ range .Messages }}<|im_start|>{{ .Role }}
{{ .Content }}<|im_end|>
{{ end }}<|im_start|>assistant
"""
END
HOME=$work OLLAMA_HOST=$ollama "$real/bin/ollama" create plain \
    -f "$work/plain" >"$work/create.log" 2>&1 ||
    fail 'cannot create the model'

run_agents direct "$ollama"
direct=$elapsed
grep -q "$message" "$work"/{opencode,qwen}-direct.out ||
    fail 'Ollama did not reject the tools'
no_match -q failed "$work/chats-direct" || fail 'a direct chat failed'
# shellcheck disable=SC2119
agent_node
run_agents drover "$router"
expect 'a later chat completes' chat "$router" later Hello '"num_predict": 8'
show_requests
id=$(last_id '.status >= 400 and .status != 499 and
    .path == "/v1/chat/completions"')
show trace "$id"
for name in opencode qwen; do
	if grep -q "$message" "$work/$name-direct.out"; then
		expect "$name shows the reason" \
		    grep -q "$message" "$work/$name-drover.out"
	fi
done
expect 'the agents end in time' test "$elapsed" -le $((direct + 10))
expect 'every chat completes' \
    test "$(grep -c failed "$work/chats-drover")" -eq 0
expect 'the trace gives the reason' \
    output_has "$message\|no tools" droverctl trace "$id"
expect 'the server is not blamed' server_not_blamed
conclude
