#!/bin/bash
# Direct clients send 2,000 requests with cancellations, swaps and embeddings to
# a real Ollama.  drover counts no failure that the clients have not seen.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
export DROVER_RUNTIME_DIRECTORY=$work/run

# usage_has FILTER
usage_has() {
	"$bin/droverctl" -j usage --since 1d >"$work/usage.log" &&
	    jq -e --slurpfile clients "$work/clients.log" \
	    "\$clients[0] as \$clients | .total | $1" "$work/usage.log"
}

real_install
real_start ollama 0 OLLAMA_MAX_LOADED_MODELS=2 OLLAMA_NUM_PARALLEL=2 \
    OLLAMA_CONTEXT_LENGTH=4096
real_models vectors
# Models with the same weights would share a runner.
head -c -4 "$real/tiny.gguf" >"$work/second.gguf"
truncate -s +4 "$work/second.gguf"
printf 'FROM %s\nPARAMETER num_thread 1\n' "$work/second.gguf" \
    >"$work/Modelfile"
HOME=$work OLLAMA_HOST=127.0.0.1:$real_port "$real/bin/ollama" create second \
    -f "$work/Modelfile" >"$work/create.log" 2>&1
router_run 'backends:' '  - name: one' "    url: $real_url" \
    "    log: $work/server-$real_port.log"
await 'the backend' model_answers

python3 -B "$DROVER_SOURCE/tests/load/cancelling.py" "${DROVER_TEST_SEED:-1}" \
    "$real_port" 2000 >"$work/clients.log"
cat "$work/clients.log"
# The log is reported in order, so this rejection marks its end.
real_post /api/generate '{"model": "absent", "prompt": "Hi"}' >/dev/null || :
await 'the last request' usage_has '.client_errors > $clients.rejected'
jq -c '.total | {requests, completed, errors, client_errors, abandoned,
    unknown_results}' "$work/usage.log"
usage_has '.errors - .client_errors <= $clients.failed' ||
    fail 'drover has invented a failure'
# A request that ends beside a cancelled one, or with its runner, has no result.
usage_has '.completed + .unknown_results >= 0.95 * $clients.served and
    .completed >= $clients.served / 2 and $clients.served > 1000' ||
    fail 'too few requests were counted as served'
"$bin/droverstat" -1 -j -t fault >"$work/faults.log"
no_match -E '"(requests|model)\.failing"' "$work/faults.log" ||
    fail 'a healthy server has a fault'
