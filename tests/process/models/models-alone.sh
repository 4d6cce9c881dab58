#!/bin/bash
# Another program has the router's port on a single machine.  Plans still pull
# and repair, and send nothing to that program.  The registry, a mock, does not
# learn the name of a damaged model that was made locally.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/models-library.sh"
time_scale 4
real_install

make_registry_certificate
ollama_of n1
make_padded 1
# Only the registry has the padded weights.
cp -r "$work/n1-models" "$work/registry-models"
names=manifests/registry.ollama.ai/library
mv "$work/n1-models/$names/padded/latest" \
    "$work/registry-models/$names/tiny/latest"
truncate -s -1 "$work/registry-models/$names/tiny/latest"
rm "$blob"
weights=$(find "$work/n1-models/blobs" -size +100k)
start registry python3 "$mock_program" registry "$work/port" \
    "$work/registry-models" "$work/pem"
await "the registry" test -f "$work/port"
library=127.0.0.1:$(<"$work/port")/library
real_post /api/copy "{\"source\": \"tiny\",
    \"destination\": \"$library/private\"}"
curl -fsS -X DELETE "$real_url/api/delete" -d '{"model": "tiny"}'

address=$(router_of n1)
start other python3 -m http.server -b 127.0.0.1 -d "$work" "${address#*:}"
await "the other program" curl -fso /dev/null "http://$address/port"
collect_lines="  model_store: $work/n1-models" configure n1 'backends:' \
    '  - name: ollama' "    url: $real_url" 'scrub:' '  interval: 2s' \
    'policies:' '  - name: repair' '    class: model.damaged' '    stage: auto'
run_node n1
await "the backend" has n1 backends 'any(.backends[]; .state == "up")'
await "the feature level" has n1 cluster/status '.state.feature_level >= 17'

ctl n1 -t 100 model pull "$library/public" n1 --wait -r test ||
    fail "cannot pull"
printf damaged | dd of="$blob" bs=1 seek=300000 conv=notrunc status=none
await_within 180 "the repair" has n1 'plans?ended=yes' \
    'any(.plans[]; .class == "model.damaged" and .state == "succeeded")'
cmp "$blob" "$work/registry-models/blobs/${blob##*/}" || fail "still damaged"

printf damaged | dd of="$weights" bs=1 seek=100000 conv=notrunc status=none
await_within 180 "the repair to fail" has n1 faults 'any(.faults[];
    .state == "escalated" and (.text | test("no other node has the model")))'
grep -q /public/ "$work/registry.log" || fail "the registry logs no names"
no_match private "$work/registry.log" || fail "the registry learned a name"
no_match /api/ "$work/other.log" || fail "the other program got a request"
