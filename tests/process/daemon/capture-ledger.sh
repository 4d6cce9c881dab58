#!/bin/bash
# Direct clients send 2,000 mixed requests to each real server, and cancel some
# before the first token.  Capture gives 99.9% of them the model, result and
# tokens that their clients saw, and fails none falsely.  Optional arguments are
# the number of requests, and any of "ollama", "llama-server" and "vllm".
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
. "$tests/lib/capture-library.sh"
export DROVER_RUNTIME_DIRECTORY=$work/run

total=${2:-2000} kinds=${*:3} batch=500

start_ollama() {
	real_start ollama 0 OLLAMA_KEEP_ALIVE=-1 OLLAMA_NUM_PARALLEL=2 \
	    OLLAMA_MAX_LOADED_MODELS=3 OLLAMA_CONTEXT_LENGTH=4096
	real_models vectors
	# Models with the same weights would share a runner.
	head -c -4 "$real/tiny.gguf" >"$work/second.gguf"
	truncate -s +4 "$work/second.gguf"
	printf 'FROM %s\nPARAMETER num_thread 1\n' "$work/second.gguf" \
	    >"$work/Modelfile"
	HOME=$work OLLAMA_HOST=$real_url "$real/bin/ollama" create second \
	    -f "$work/Modelfile" >"$work/create.log" 2>&1
	api=(ollama tiny second)
}

start_llama-server() {
	real_start llama-server 0
	api=(openai tiny)
}

start_vllm() {
	trained_install
	real_port=$(free_port)
	real_url=http://127.0.0.1:$real_port
	vllm_command smol "$real_port" --max-model-len 4096
	start "server-$real_port" "$work/vllm-$real_port"
	await_within 900 'vLLM to start' answers_at "$real_url/health"
	api=(openai smol)
}

lists_all() {
	"$bin/droverctl" -j requests --since 1d --limit 0 >"$work/page.log" &&
	    jq -e --slurpfile sent "$work/batch" '[$sent[].key] -
	    [.requests[] | select(.state != "running").key] == []' \
	    "$work/page.log"
}

# send_batch FIRST: one page of the list of requests holds a batch.
send_batch() {
	python3 -B "$DROVER_SOURCE/tests/load/capture_clients.py" \
	    "${DROVER_TEST_SEED:-1}" "$real_port" "$1" \
	    $((total - $1 < batch ? total - $1 : batch)) "${api[@]}" \
	    >"$work/batch"
	cat "$work/batch" >>"$work/ledger"
	# compare() judges the requests that remain unlisted.
	(await 'the records' lists_all) 2>/dev/null || :
	jq -c '.requests[]' "$work/page.log" >>"$work/rows"
}

compare() {
	jq -n --slurpfile rows "$work/rows" --slurpfile sent "$work/ledger" '
	    ($rows | unique_by(.id) | group_by(.key) |
	    map({key: .[0].key, value: .}) | from_entries) as $listed |
	    [$sent[] | . + {rows: ($listed[.key] // [] | map({state, tokens,
	    why, model: (.model | rtrimstr(":latest"))}))}] |
	    {requests: length, states: (group_by(.state) |
	    map({key: .[0].state, value: length}) | from_entries),
	    stalled: map(select(.stalled)) | length,
	    falsely_failed: map(select(.state != "failed" and
	    any(.rows[]; .state == "failed"))) | length,
	    wrong: map(select((.rows | length) != 1 or
	    .rows[0].state != .state or .rows[0].model != .model or
	    (.tokens != null and .rows[0].tokens != .tokens)))}'
}

real_install
start_capture
for kind in ${kinds:-ollama llama-server}; do
	"start_$kind"
	router_run 'backends:' '  - name: one' "    url: $real_url" \
	    "    log: $work/server-$real_port.log"
	await_capture one
	for ((first = 0; first < total; first += batch)); do
		send_batch "$first"
	done
	echo "$kind:"
	compare | tee "$work/result.log"
	jq -e '.falsely_failed == 0 and (.wrong | length) <= .requests / 1000 and
	    .states.done > .requests / 2' "$work/result.log" ||
	    fail "the records of $kind differ from the ledger"
	kill "$droverd"
	wait "$droverd"
	real_end
	rm -r "$work"/{run,state,ledger,rows}
done
