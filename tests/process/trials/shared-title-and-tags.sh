#!/bin/bash
# After a response about a long document, a chat application asks the same model
# for a title and for tags, without streaming.  These requests occupy Ollama's
# only slot and replace the cached prompt.  Users report that their second
# message takes much longer than the first, and that nothing says why.
# Source: github.com/open-webui/open-webui, issues 6677, 24159, 28413 and 30266;
# github.com/ollama/ollama, issue 14662.
# Right outcome: all requests complete, and the second message takes at most 25%
# plus 2 s longer than directly.  The access log has its duration to
# within 0.5 s.  Its trace explains the delay with the wait or the lost cache.
# The server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
without_agents=yes . "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

# post_chat URL ID STREAM LIMIT TEXT...: The texts alternate between the user
# and the assistant.
post_chat() {
	jq -n --argjson stream "$3" --argjson limit "$4" '{
	    model: "qwen3-coder", stream: $stream,
	    options: {num_predict: $limit},
	    messages: ($ARGS.positional | to_entries | map({content: .value,
	    role: ["user", "assistant"][.key % 2]}))}' --args "${@:5}" |
	    curl -sSN --max-time 90 -A webchat/1 -H "X-Request-Id: $2" \
	    -H 'Content-Type: application/json' "$1/api/chat" \
	    --data-binary @- >"$work/$2.out" &&
	    grep -q '"done": *true' "$work/$2.out"
}

# label_chat NAME URL CONVERSATION: The model is slow to reach its conclusions.
label_chat() {
	post_chat "$2" "title-$1" false 1500 "Give this a title: $3 RAMBLE!!" &&
	    post_chat "$2" "tags-$1" false 200 "List tags for this: $3 RAMBLE!!"
}

# converse NAME URL: Set $delay to the duration of the second message.
converse() {
	local document pid response since
	document=$(seq -s ' ' -f 'Clause %g of the lease is about a roof.' 600)
	document="Summarize the $1 lease. $document"
	expect "the first message completes ($1)" \
	    post_chat "$2" "first-$1" true 64 "$document"
	response=$(jq -j '.message.content // ""' "$work/first-$1.out")
	label_chat "$1" "$2" "$document $response" &
	pid=$!
	# The user reads the response.
	sleep 0.5
	! gone "$pid" || fail 'the title and tags were ready too early'
	since=$(now_ms)
	expect "the second message completes ($1)" \
	    post_chat "$2" "second-$1" true 64 "$document" "$response" \
	    'Who pays for repairs?'
	delay=$(($(now_ms) - since))
	expect "the title and tags complete ($1)" wait "$pid"
	echo "== $1: the second message took $delay ms, of which the prompt" \
	    "took $(jq -s '(last.prompt_eval_duration // 0) / 1e6 | floor' \
	    "$work/second-$1.out") ms"
}

# The explanation of a trace is its first line.
explains_delay() {
	droverctl trace second-drover | sed -n 1p | finds -Ei 'queue|wait|cache'
}

agent_server ollama
chat "$ollama" load Hello
converse direct "$ollama"
direct=$delay
# shellcheck disable=SC2119
agent_node
converse drover "$router"
show_requests
show_trace second-drover
logged=$(agent_requests |
    jq 'select(.id == "second-drover") | .duration_ms | floor')
expect 'the second message is not delayed' \
    test "$delay" -le $((direct * 5 / 4 + 2000))
expect 'the access log has its duration' \
    test $((delay > logged ? delay - logged : logged - delay)) -le 500
expect 'the trace explains the delay' explains_delay
expect 'the server is not blamed' server_not_blamed
conclude
