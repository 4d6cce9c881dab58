#!/bin/bash
# OpenCode and Qwen Code use an Ollama with a context of 4,096 tokens, which is
# its default on small machines.  Ollama truncates their prompts without an
# error, and users report that the model ignores its tools.
# Source: github.com/anomalyco/opencode, issue 1034;
# github.com/RooCodeInc/Roo-Code, issue 1372; github.com/ollama/ollama, issue
# 10368; github.com/musistudio/claude-code-router, issue 790.
# Right outcome: the agents do no worse than directly, and a short chat is not
# reported as truncated.  Unless drover prevents the truncation, the access log
# marks every long prompt, a fault names the setting to change, and the operator
# is notified within 20 s.  The server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

count_truncations() {
	grep -c 'truncating input prompt' "$work/server-11434.log" || true
}

# run_agents NAME URL: Set $truncations to the number in the server's log.
run_agents() {
	local before name pids=()
	before=$(count_truncations)
	for name in opencode qwen; do
		agent_seconds=150 run_agent "$name-$1" "$name" "$2" \
		    'What do the notes say?' &
		pids+=($!)
	done
	wait "${pids[@]}"
	truncations=$(($(count_truncations) - before))
	echo "== $1: Ollama truncated $truncations prompts"
}

# no_worse AGENT PATTERN
no_worse() {
	no_match -q "$2" "$work/$1-direct.out" ||
	    grep -q "$2" "$work/$1-drover.out"
}

# is_notified RECEIVER
is_notified() {
	grep -qsi 'truncat' "$work/$1.notified"
}

agent_server ollama 11434 OLLAMA_CONTEXT_LENGTH=4096
run_agents direct "$ollama"
[ "$truncations" -gt 0 ] || fail 'Ollama did not truncate a prompt'
agent_reset

touch "$work/default.notified"
start default python3 "$mock_program" webhook "$work/default.port" \
    "$work/default.notified"
await 'the receiver' test -s "$work/default.port"
agent_server ollama 11434 OLLAMA_CONTEXT_LENGTH=4096
agent_node notify: '  - name: operator' \
    "    webhook: http://127.0.0.1:$(cat "$work/default.port")/"
run_agents drover "$router"
stop_at=$((SECONDS + 20))
expect 'a short chat completes' chat "$router" short 'Good morning'
for name in opencode qwen; do
	show_agent "$name-direct"
	show_agent "$name-drover"
	expect "$name exits no worse" no_worse "$name" '^status 0 '
	expect "$name reads the notes no worse" no_worse "$name" "$intact"
done
show_requests
expect 'no short prompt is marked' \
    test "$(last_id '.truncated and .received_bytes < 6000')" = null
if [ "$truncations" -gt 0 ]; then
	until is_notified default || [ "$SECONDS" -ge "$stop_at" ]; do
		sleep 0.2
	done
	echo '== notifications'
	cat "$work"/*.notified || true
	long='.status == 200 and .received_bytes > 24000 and
	    (.state // "" | test("cancel") | not)'
	show trace "$(last_id "$long")"
	expect 'a prompt is marked' test "$(last_id .truncated)" != null
	expect 'every long prompt is marked' \
	    test "$(last_id "$long and (.truncated | not)")" = null
	expect 'a fault names the setting' \
	    output_has 'OLLAMA_CONTEXT_LENGTH\|num_ctx' droverctl -j faults
	expect 'a default receiver is notified' is_notified default
fi
expect 'the server is not blamed' server_not_blamed
conclude
