#!/bin/bash
# The OpenAI client gets the same results from a llama-server directly and
# through drover.  Ollama clients get results equivalent to those of an Ollama
# with that model.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
. "$tests/lib/conformance-library.sh"

stand_in_install
real_install
# llama-server does not implement the Ollama API.
model_answers() {
	curl -fsS --max-time 20 "$router/v1/completions" \
	    -d '{"model": "tiny", "prompt": "a", "max_tokens": 1}'
}
router_start llama-server
calls direct "$real_url" openai
calls drover "$router" openai
same drover

curl -fsS "$router/api/tags" >"$work/tags"
grep -q '"name":"tiny:latest".*"parameter_size":"204.4K"' "$work/tags" ||
    fail "the model is missing from /api/tags: $(cat "$work/tags")"
curl -sS "$router/api/chat" -d '{"model": "tiny", "messages": []}' |
    grep -q '"done_reason":"load"' || fail 'the model was not loaded'

kill -TERM "$droverd"
wait "$droverd" || fail "droverd exited with status $?"
tiny=$real_url
real_start llama-server 0 -m "$real/vectors.gguf" --alias vectors --embeddings
router_run 'backends:' '  - name: tiny' "    url: $tiny" \
    '  - name: vectors' "    url: $real_url"
await 'the embedding model' output_has '"vectors:latest"' \
    curl -sS "$router/api/tags"
await 'the other model' output_has '"tiny:latest"' \
    curl -sS "$router/api/tags"
calls translated "$router" generation

# The latency histograms include these requests.
knows_times() {
	curl -fsS "$router/metrics" >"$work/metrics" &&
	    awk -f "$tests/helpers/openmetrics.awk" "$work/metrics" >"$work/awk.log" &&
	    grep -q '^drover_latency_seconds_bucket{measure="ttft",'`
	    `'model="tiny",backend="tiny",node="n1",le="60.0"} [1-9]' \
	    "$work/metrics"
}
await 'the latency histograms' knows_times

ollama_start
calls direct "$real_url" generation
same translated
