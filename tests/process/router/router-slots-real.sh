#!/bin/bash
# The limit of each model is the number of slots that a real Ollama gives it.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

real_install
real_start ollama 0 OLLAMA_NUM_PARALLEL=3
real_models vectors
new_url=$real_url
real_post /api/generate '{"model": "tiny"}' >"$work/load.log"
# This version chooses two slots by itself, and passes them to its runner.
real_ollama=$real/bin/old-ollama real_start ollama 0
real_post /api/generate '{"model": "tiny"}' >>"$work/load.log"
router_run 'backends:' '  - name: new' "    url: $new_url" \
    '  - name: old' "    url: $real_url"

# route_has BACKEND MODEL SLOTS SINGLE
route_has() {
	"$bin/droverstat" -d "$work/run" -j -t route | tee "$work/routes.log" |
	    jq -e ".tables.route | any(.backend == \"$1\" and
	    .model == \"$2:latest\" and .slots == $3 and .limit == $3 and
	    .limited_by == \"slots\" and .single_slot == \"$4\")"
}
await "the slots of the environment" route_has new tiny 3 no
await "the single slot of an embedding model" route_has new vectors 1 yes
await "the slots of the runner's argument" route_has old tiny 2 no
