#!/bin/bash
# Requests queue for a model that only one of two nodes has.  After a
# minute, a plan to pull the model to the other Ollama is proposed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/placement-library.sh"
time_scale 4

command -v jq >/dev/null || skip "jq is not installed"
routes=('routes:' '  - model: "wanted*"' '    copies_max: 2' '    ttft: 100ms')
node_with_ollama n1 one "${routes[@]}"
real_post /api/copy '{"source": "tiny", "destination": "wanted"}'
seat=--plain node_with_ollama n2 two "${routes[@]}"
router=http://$(router_of n1)

# generate TOKENS [CURL OPTION...]
generate() {
	local tokens=$1
	shift
	curl -sS "$@" "$router/api/generate" -d "{\"model\": \"wanted\",
	    \"prompt\": \"on we go\", \"options\": {\"num_predict\": $tokens}}"
}
await 'the router to respond' output_has '"eval_count":1' generate 1

# rows VERB FILTER: succeed if any row that the verb lists matches.
rows() {
	ctl n1 -j "$1" |
	    jq -e "any(.$1[]; $2)" >/dev/null
}
keep_asking() {
	until [ -e "$work/stop" ]; do
		generate 200 --max-time 60 -o /dev/null || true
	done
}
for _ in 1 2 3 4 5 6 7 8 9 10 11 12; do
	keep_asking 2>>"$work/asked.log" &
	started="$started $!"
done
await_within 180 'another backend to be wanted' rows faults \
    '.class == "model.copies" and .target == "n2/ollama" and
    (.device | startswith("wanted")) and (.text | test("are queued"))'
await 'a plan to fetch the model' rows plans '.strategy == "model.pull" and
    .target == "n2/ollama" and .state == "proposed"'
