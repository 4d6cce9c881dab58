#!/bin/bash
# A script sets no token limit, and the model never ends its response.  It holds
# Ollama's only slot, so the server appears to hang for everyone else.
# Source: github.com/ollama/ollama, issues 9273, 10831, 8387 and 7609.
# Right outcome: within 120 s, a notification says that one long response blocks
# the others.  The server is not blamed, and the waiting chats complete once the
# script has been stopped.
. "$(dirname "$0")/../lib/library.sh"
without_agents=yes . "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

names_response() {
	grep -Eiq 'endless-1|(one|a|single|long) (request|response) (has|is)' \
	    "$work/notified"
}

start webhook python3 "$mock_program" webhook "$work/webhook.port" \
    "$work/notified"
await 'the receiver' test -s "$work/webhook.port"
agent_server ollama
agent_node notify: '  - name: operator' \
    "    webhook: http://127.0.0.1:$(cat "$work/webhook.port")/"
# In its first seconds, drover has not yet examined the server's process.
has_slots() {
	droverstat -j -t route | jq -e '.tables.route | any(.slots == 1)'
}
await 'the number of slots' has_slots
occupy endless-1 "$router/api/chat" "$(chat_body 'RAMBLE!!')"
since=$SECONDS
pids=()
for number in 1 2; do
	chat "$router" "chat-$number" "Question $number" &
	pids+=($!)
done
until grep -qs 'saturated\|waiting' "$work/notified" ||
    [ $((SECONDS - since)) -ge 150 ]; do
	sleep 1
done
elapsed=$((SECONDS - since))
echo "== notifications after $elapsed s"
cat "$work/notified" || true
show faults
show requests
show trace chat-1
show trace endless-1
show doctor
expect 'a notification arrives in time' test "$elapsed" -le 120
expect 'a notification names the long response' names_response
expect 'the server is not blamed' server_not_blamed
kill "$last" || fail 'the response ended by itself'
for pid in "${pids[@]}"; do
	expect 'a waiting chat completes' wait "$pid"
done
conclude
