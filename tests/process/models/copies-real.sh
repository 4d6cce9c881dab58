#!/bin/bash
# A model should be on two nodes, but only one has it.  A plan copies it between
# their real Ollamas, which resolves the fault.  They cannot reach a registry,
# so the plan must pass a router that requires keys.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/placement-library.sh"
time_scale 10
# shellcheck disable=SC2034 # for cluster-library.sh
router_lines='  keys: always'

routes=('routes:' '  - model: "extra*"' '    copies: 2')
node_with_ollama n1 one "${routes[@]}"
real_post /api/copy '{"source": "tiny", "destination": "extra"}'
seat=--plain node_with_ollama n2 two "${routes[@]}"
await_placement 2

await_within 100 "a replica is missing" has n1 faults '.faults |
    any(.class == "model.copies" and .state == "planned" and
    .target == "n2/ollama" and .device == "extra:latest")'
id=$(ask n1 plans | jq '[.plans[] | select(.class == "model.copies")][0].id')
ctl n1 approve "$id" -r "fetch it" >/dev/null || fail "cannot approve the plan"
await "the model is fetched" has n1 "plans/$id" '.plans[0] |
    .state == "succeeded" and .strategy == "model.pull"'
await "the fault to end" has n1 faults '.faults |
    all(.class != "model.copies" or .state == "resolved")'
real_has extra || fail 'the backend does not have the model'
# responds STATUS KEY PATH [CURL OPTION...]
responds() {
	output_has "^$1\$" curl -s -o /dev/null -w '%{http_code}' \
	    -H "X-Api-Key: $2" "http://$(router_of n2)$3" "${@:4}"
}
key=$(find "$work/n2/run" -name router.step-key -perm 600 -exec cat {} +)
responds 403 "$key" /api/pull -H 'Drover-Backend: n1/ollama' \
    -d '{"model": "extra"}' || fail "the secret pulls to another node"
responds 401 "$key" /api/tags &&
    responds 401 "$key" /api/delete -X DELETE -d '{"model": "extra"}' ||
    fail "the secret permits more than a pull"
responds 401 "$(printf %032d 0)" /api/pull -d '{"model": "extra"}' ||
    fail "the router accepts a wrong secret"
