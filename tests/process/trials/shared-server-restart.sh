#!/bin/bash
# The only llama-server is restarted while Claude Code runs a tool, and is away
# for 10 s.  A person starts a chat as soon as it is back.  Users report failed
# sessions, and programs that treat the server as offline after its return.
# Source: github.com/home-assistant/core, issue 144669;
# github.com/continuedev/continue, issue 11012; github.com/huggingface/chat-ui,
# issue 1407; github.com/containers/ramalama, issue 2343.
# Right outcome: as with a direct connection, Claude Code sends the result and
# finishes, at most 6 s later.  The chat succeeds at its first attempt, at most
# 3 s later.  No request is told that the model does not exist, and drover shows
# the server as up within 10 s of the agents' exit.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

declare -A port_of=([direct]=11500 [drover]=8080)
declare -A url_of=([direct]=http://127.0.0.1:11500 [drover]=$router)
declare -A delays

# run_session NAME: The tool blocks on a FIFO until the server has exited.
run_session() {
	agent_user=claude-$1 agent_shell claude \
	    'rm notes.txt && mkfifo notes.txt'
	agent_seconds=60 run_agent "claude-$1" claude "${url_of[$1]}" \
	    'What do the notes say?' "${brief[@]}" --verbose \
	    --output-format stream-json
	now_ms >"$work/end-$1"
}

# greet NAME
greet() {
	local since
	since=$(now_ms)
	curl -sSN --max-time 20 -A chat/1 -H "X-Request-Id: chat-$1" \
	    -H 'Content-Type: application/json' \
	    "${url_of[$1]}/v1/chat/completions" -d '{"model": "qwen3-coder",
	    "stream": true, "max_tokens": 16,
	    "messages": [{"role": "user", "content": "Hello"}]}' \
	    >"$work/chat-$1.out" 2>&1 || true
	delays[$1]=$(($(now_ms) - since))
	echo "== $1: the chat took ${delays[$1]} ms, and ended with" \
	    "$(tail -c 200 "$work/chat-$1.out")"
}

has_first_turn() {
	agent_requests | jq -se 'any(.path == "/v1/messages")' >/dev/null
}

is_shown_up() {
	local stop_at=$((SECONDS + 10))
	until droverctl backends | finds -w up; do
		[ "$SECONDS" -lt "$stop_at" ] || return 1
		sleep 0.2
	done
}

agent_server llama-server
servers=("$real_pid")
# shellcheck disable=SC2119
agent_node
# This server is not a backend, so both runs can take place at the same time.
agent_server llama-server 11500
servers+=("$real_pid")
pids=()
for name in direct drover; do
	run_session "$name" &
	pids+=($!)
done
for name in direct drover; do
	await 'the tool call' \
	    grep -qs '"type":"tool_use"' "$work/claude-$name.out"
done
await_within 10 'the end of the first turn' has_first_turn
kill "${servers[@]}"
wait "${servers[@]}" || true
for name in direct drover; do
	echo 'The word is marzipan.' |
	    timeout 20 tee "$work/claude-$name/project/notes.txt" >/dev/null
done
# The outage is part of the situation.
sleep 10
for name in direct drover; do
	agent_server llama-server "${port_of[$name]}"
	await 'the model to load' \
	    curl -fs -o /dev/null "$real_url/health"
	greet "$name"
done
wait "${pids[@]}"
show_agent claude-direct
show_agent claude-drover
grep -q "$intact" "$work/claude-direct.out" || fail 'the agent failed directly'
grep -qF '[DONE]' "$work/chat-direct.out" || fail 'the chat failed directly'
lag=$(($(cat "$work/end-drover") - $(cat "$work/end-direct")))
echo "== Claude Code ended $lag ms later through drover"
show_requests
show trace chat-drover
show trace "$(last_id '.path == "/v1/messages"')"
expect 'Claude Code completes' grep -q "$intact" "$work/claude-drover.out"
expect 'Claude Code is not delayed' test "$lag" -le 6000
expect 'the chat completes' grep -qF '[DONE]' "$work/chat-drover.out"
expect 'the chat is not delayed' \
    test "${delays[drover]}" -le $((delays[direct] + 3000))
expect 'the model is never called unknown' test "$(last_id '.status == 404 and
    (.path == "/v1/messages" or .id == "chat-drover")')" = null
expect 'the server is shown as up' is_shown_up
show backends
conclude
