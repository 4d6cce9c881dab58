#!/bin/bash
# An indexer sends some chunks that exceed the batch size of an embedding
# llama-server, and retries each twice.  The server rejects them with status
# 500.  A search program uses the same model.  Users report failed indexing.
# Source: github.com/gpustack/gpustack, issues 472 and 950;
# github.com/ggml-org/llama.cpp, pull request 7389; for Ollama,
# github.com/elara-labs/code-context-engine, issues 86 and 87.
# Right outcome: for 30 s, every short chunk and every query gets its embedding,
# and every long chunk gets the server's reason, as with a direct connection.
# The trace gives that reason, and no fault says that the server or the model is
# broken.
. "$(dirname "$0")/../lib/library.sh"
without_agents=yes . "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

# embed URL PROGRAM ID LINES: Print the kind of the response.
embed() {
	local response text
	text=$(seq -s ' ' -f "Line %g of $3 describes the parser." "$4")
	response=$(curl -sS --max-time 20 -A "$2" -H "X-Request-Id: $3" \
	    -H 'Content-Type: application/json' "$1/v1/embeddings" \
	    -d "{\"model\": \"qwen3-coder\", \"input\": \"$text\"}" 2>&1) ||
	    true
	case $response in
	*'"embedding"'*'['[-0-9]*)	echo embedding ;;
	*'too large to process'*)	echo 'too large' ;;
	*)				echo "other: ${response:0:200}" ;;
	esac
}

# index URL ID: Index three short chunks and three long ones, with a query after
# each.  Print one line for each request.
index() {
	local attempt chunk=0 lines result
	for lines in 5 150 150 5 150 5; do
		chunk=$((chunk + 1))
		for attempt in 1 2 3; do
			result=$(embed "$1" indexer/1 "$2-$chunk-$attempt" \
			    "$lines")
			echo "chunk $chunk: $result"
			[ "$result" != embedding ] || break
		done
		echo "query $chunk: $(embed "$1" search/1 "$2-query-$chunk" 1)"
	done
}

# Some requests do fail, so requests.failing would be true.
server_not_broken() {
	local faults classes='backend\.(down|crash|stuck|badoutput)'
	faults=$(droverctl -j faults --closed) &&
	    ! finds -E "\"($classes|model\.(failing|unavailable))\"" \
	    <<<"$faults"
}

agent_server llama-server 8080 --embeddings --pooling mean -c 8192 -ub 512
index "$real_url" direct >"$work/direct"
echo '== direct'
uniq -c "$work/direct"
if [ "$(grep -c 'too large$' "$work/direct")" -ne 9 ] ||
    [ "$(grep -c 'embedding$' "$work/direct")" -ne 9 ]; then
	fail 'the server did not reject exactly the long chunks'
fi
# shellcheck disable=SC2119
agent_node
round=0 stop_at=$((SECONDS + 30))
: >"$work/differences"
while [ "$SECONDS" -lt "$stop_at" ]; do
	round=$((round + 1))
	index "$router" "round-$round" >"$work/drover"
	diff "$work/direct" "$work/drover" >>"$work/differences" || true
	# The indexer reads its next file.
	sleep 0.5
done
echo "== differences in $round rounds"
head -n 30 "$work/differences"
show_requests
show_trace "round-$round-5-3"
show route qwen3-coder
expect 'every response is as it is directly' test ! -s "$work/differences"
expect 'the trace gives the reason' \
    output_has 'too large\|batch size' droverctl trace "round-$round-5-3"
expect 'the server is not called broken' server_not_broken
conclude
