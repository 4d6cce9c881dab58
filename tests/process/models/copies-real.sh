#!/bin/bash
# A model should be on two backends, but only one, a real Ollama, has it.  A
# plan pulls it to the other backend, which resolves the fault.  That backend is
# a stand-in, because a real Ollama would contact the registry on the internet.
. "$(dirname "$0")/../lib/library.sh"
. "$(dirname "$0")/../lib/healing-library.sh"

real_install
real_start ollama 0
one=$real_url
real_post /api/copy '{"source": "tiny", "destination": "extra"}'
stand_in_start ollama 0
cat >"$work/drover.conf" <<END
node:
  name: n1
router:
  listen: ""
  peers: ""
routes:
  - model: "extra*"
    copies: 2
backends:
  - name: one
    url: $one
  - name: two
    url: $real_url
END
launch

await_within 100 "a replica is missing" \
    fault model.copies '.state == "planned" and
    .target == "n1/two" and .device == "extra:latest"'
id=$("$ctl" -j plans | jq '[.plans[] | select(.class == "model.copies")][0].id')
"$ctl" approve "$id" -r "fetch it" >/dev/null || fail "cannot approve the plan"
await "the model is fetched" plan '.state == "succeeded" and
    .strategy == "model.pull"' model.copies
fault model.copies '.state == "resolved"' || fail "$("$ctl" faults)"
curl -sS "$real_url/api/tags" | jq -e '[.models[].name] |
    index("extra:latest")' >/dev/null ||
    fail 'the backend does not have the model'
finish
