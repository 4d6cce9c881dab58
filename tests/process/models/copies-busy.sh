#!/bin/bash
# Requests queue for a model that only one of two real Ollamas has.  After a
# minute, a plan to pull the model to the other Ollama is proposed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
time_scale 4

command -v jq >/dev/null || skip "jq is not installed"
real_install
real_start ollama 0
other=$real_url
real_start ollama 0 "OLLAMA_MODELS=$work/more-models"
real_post /api/copy '{"source": "tiny", "destination": "wanted"}'
router_run 'backends:' '  - name: one' "    url: $real_url" \
    '  - name: two' "    url: $other" 'routes:' '  - model: "wanted*"' \
    '    copies_max: 2' '    ttft: 100ms'

# ask TOKENS [CURL OPTION...]
ask() {
	local tokens=$1
	shift
	curl -sS "$@" "$router/api/generate" -d "{\"model\": \"wanted\",
	    \"prompt\": \"on we go\", \"options\": {\"num_predict\": $tokens}}"
}
await 'the router to respond' output_has '"eval_count":1' ask 1

# rows VERB FILTER: succeed if any row that the verb lists matches.
rows() {
	"$bin/droverctl" -d "$work/run" -j "$1" |
	    jq -e "any(.$1[]; $2)" >/dev/null
}
keep_asking() {
	until [ -e "$work/stop" ]; do
		ask 200 --max-time 60 -o /dev/null || true
	done
}
for _ in 1 2 3 4 5 6 7 8 9 10 11 12; do
	keep_asking 2>>"$work/asked.log" &
	started="$started $!"
done
await_within 180 'another backend to be wanted' rows faults \
    '.class == "model.copies" and .target == "n1/two" and
    (.device | startswith("wanted")) and (.text | test("are queued"))'
await 'a plan to fetch the model' rows plans '.strategy == "model.pull" and
    .target == "n1/two" and .state == "proposed"'
