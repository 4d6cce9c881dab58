#!/bin/bash
# Scripts give a reasoning model such a small token limit that it is used up by
# the reasoning.  Ollama returns an empty text in each of its APIs.  Users
# report empty responses, and monitors that call a healthy model broken.
# Source: github.com/ollama/ollama, issue 15288; github.com/promptfoo/promptfoo,
# pull request 10954; github.com/NousResearch/hermes-agent, issue 46131;
# github.com/nashsu/llm_wiki, issue 743.
# Right outcome: for 25 s, every response is the same as directly, including its
# reasoning and its finish reason.  The access log shows no failure or retry,
# and has the server's token count.  The server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
without_agents=yes . "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

# The test model reasons only if it is offered a shell tool.
schema='{"type": "object", "properties": {"command": {"type": "string"}}}'
openai_tool='{"type": "function",
    "function": {"name": "bash", "parameters": '$schema'}}'
anthropic_tool='{"name": "bash", "input_schema": '$schema'}'

# query_model URL KIND ID: Print the response without its IDs and times.
query_model() {
	local fields="\"temperature\": 0, \"max_tokens\": $limit" path
	local tool=$openai_tool
	case $2 in
	native)	path=/api/chat
		fields="\"options\": {\"temperature\": 0,
		    \"num_predict\": $limit}" ;;
	openai)	path=/v1/chat/completions ;;
	stream)	path=/v1/chat/completions fields+=', "stream": true' ;;
	anthropic)
		path=/v1/messages tool=$anthropic_tool ;;
	esac
	curl -sSN --max-time 30 -A "$2/1" -H "X-Request-Id: $3" "$1$path" \
	    -H 'Content-Type: application/json' -d '{"model": "qwen3-coder",
	    "messages": [{"role": "user", "content": "Name this file."}],
	    "tools": ['"$tool], $fields}" |
	    sed 's/^data: //; s/^\[DONE\]/{"end": true}/' |
	    jq -cS 'with_entries(select(.key |
	    test("^(id|created.*|.*_duration)$") | not))' 2>&1 || true
}

is_empty() {
	query_model "$ollama" native probe | jq -se '
	    last.done_reason == "length" and
	    all(.message.tool_calls == null) and
	    (map(.message.content) | add) == ""' >/dev/null
}

kinds=(native openai stream anthropic)
agent_server ollama
# Use the largest limit that ends within the reasoning.
for limit in 8 6 4 3 2 1 0; do
	[ "$limit" -gt 0 ] || fail 'no limit leaves the text empty'
	! is_empty || break
done
for kind in "${kinds[@]}"; do
	query_model "$ollama" "$kind" direct >"$work/$kind"
	echo "== direct, $kind, limit $limit"
	cut -c -400 "$work/$kind"
	query_model "$ollama" "$kind" direct | cmp -s - "$work/$kind" ||
	    fail 'the direct responses differ from each other'
done
tokens=$(jq -s last.eval_count "$work/native")
anthropic_tokens=$(jq .usage.output_tokens "$work/anthropic")

# shellcheck disable=SC2119
agent_node
round=0 stop_at=$((SECONDS + 25))
: >"$work/differences"
while [ "$SECONDS" -lt "$stop_at" ]; do
	round=$((round + 1))
	for kind in "${kinds[@]}"; do
		query_model "$router" "$kind" "script-$kind-$round" |
		    diff "$work/$kind" - >>"$work/differences" || true
	done
	# The scripts read their next files.
	sleep 0.5
done
echo "== differences in $round rounds"
head -n 20 "$work/differences" | cut -c -400
show_requests
show_trace "script-stream-$round"
show usage
ours='(.id | startswith("script-"))'
expect 'every response is as it is directly' test ! -s "$work/differences"
expect 'every request is logged' test $((round * 4)) -eq \
    "$(agent_requests | jq -s "map(select($ours)) | length")"
expect 'no request is logged as failed or retried' test "$(last_id "$ours and
    (.status != 200 or .outcome or .attempts > 1)")" = null
expect "the log has the server's token count" \
    test "$(last_id "$ours and .tokens != (if .path == \"/v1/messages\"
    then $anthropic_tokens else $tokens end)")" = null
expect 'the server is not blamed' server_not_blamed
conclude
