#!/bin/bash
# A model that was created a moment ago, directly on a real Ollama, is copied
# from that server.  Its registry, a mock, never learns its name, even if the
# copy fails.  A name that has different weights on two nodes is not changed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
real_install
# Without a route, not even a failing test can reach a real registry.
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -rn true 2>/dev/null || skip "cannot create a network namespace"
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -rn bash "$0" "$@"
fi
ip link set lo up
[ -z "$(ip route)" ] || fail "the network namespace has a route"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/models-library.sh"

make_registry_certificate
seat=--plain models_cluster 1 0B 0B n2
start registry python3 "$mock_program" registry "$work/port" \
    "$work/n1-models" "$work/pem"
await "the registry" test -f "$work/port"
library=127.0.0.1:$(<"$work/port")/library
await "the feature level" has n1 cluster/status '.state.feature_level >= 17'

# create NODE NAME: give the node a model behind drover's back.
create() {
	model=$library/$2
	curl -fsS "${url_of[$1]}/api/copy" \
	    -d "{\"source\": \"tiny\", \"destination\": \"$model\"}"
}
# pull_to_n2 MODEL
pull_to_n2() {
	output_has '"success"' curl -sS "http://$(router_of n2)/api/pull" \
	    -H 'Drover-Backend: n2/ollama' -d "{\"model\": \"$1\"}" ||
	    fail "cannot pull $1"
}

create n1 private-pulled
pull_to_n2 "$model"

# A model is created where its base model is, if the caller may manage it.
key=$(ctl n1 key put maker --manage)
for node in n1 n2; do
	await "the key at $node" curl -fs -H "X-Api-Key: $key" \
	    "http://$(router_of $node)/api/tags"
done
create n2 private-base
output_has '"success"' curl -sS "http://$(router_of n1)/api/create" \
    -H "X-Api-Key: $key" \
    -d "{\"model\": \"derived\", \"from\": \"$model\"}" ||
    fail "cannot create a model"

create n1 private-planned
ctl n1 -t 100 model pull "$model" all --wait -r test
curl -fsS -o /dev/null "${url_of[n2]}/api/show" -d "{\"model\": \"$model\"}"

# A replica that drover has copied is as private as the original.
create n1 private-damaged
pull_to_n2 "$model"
for node in n1 n2; do
	cmp <(tail -c 1 "$work/$node-models/manifests/$model/latest") <(echo) ||
	    fail "the manifest on $node does not show a local model"
done

# changes STATUS METHOD PATH BODY [CURL OPTION...]: send a request with the key.
changes() {
	[ "$(curl -sS -o "$work/change.log" -w '%{http_code}' -X "$2" -d "$4" \
	    -H "X-Api-Key: $key" "${@:5}" "http://$(router_of n1)$3")" = "$1" ]
}
# copy NODE SOURCE DESTINATION
copy() {
	curl -fsS "${url_of[$1]}/api/copy" \
	    -d "{\"source\": \"$2\", \"destination\": \"$3\"}"
}
await "a copy of equal weights" changes 200 POST /api/copy \
    '{"source": "tiny", "destination": "mine"}'
changes 409 POST /api/copy '{"source": "padded", "destination": "mine"}' ||
    fail "a copy has left two models under one name"
# The router has not seen this change yet.
copy n1 padded mine
while read -r method path body; do
	changes 409 "$method" "$path" "$body" &&
	    grep -q "'mine' has .* n1/ollama .* n2/ollama .*Drover-Backend" \
	    "$work/change.log" || fail "$path $body was not refused"
done <<-END
	DELETE /api/delete {"model": "mine"}
	POST /api/copy {"source": "mine", "destination": "other"}
	POST /api/copy {"source": "tiny", "destination": "mine"}
	POST /api/create {"model": "mine", "from": "tiny"}
	POST /api/create {"model": "other", "from": "mine"}
	POST /api/pull {"model": "mine"}
	POST /api/push {"model": "mine"}
	POST /api/v1/models/mine/download {}
END
await "a truncated reason to end with dots" has n1 requests \
    'any(.requests[]; .status == 409 and (.why | endswith("...")))'
changes 200 DELETE /api/delete '{"model": "mine"}' \
    -H 'Drover-Backend: n2/ollama' || fail "cannot delete one replica"
changes 200 POST /api/copy '{"source": "tiny", "destination": "mine"}' \
    -H 'Drover-Backend: n2/ollama' || fail "cannot copy on one backend"
# define NODE PROMPT: create a model whose parameters Ollama lists in any order.
define() {
	output_has '"success"' curl -sS "${url_of[$1]}/api/create" -d '{
	    "model": "mine", "from": "tiny", "system": "'"$2"'",
	    "parameters": {"top_k": 3, "top_p": 0.5, "seed": 1}}' ||
	    fail "cannot define a model on $1"
}
define n1 'Be brief.'
define n2 'Be kind.'
changes 409 DELETE /api/delete '{"model": "mine"}' ||
    fail "a deletion has hit two system prompts"
# This makes both cores read their lists again.
changes 200 POST /api/copy '{"source": "tiny", "destination": "spare"}'
await "the core to see both prompts" has n1 models '[.models[] |
    select(.name == "mine:latest")] | (map(.weights) | unique | length) == 1 and
    (map(.definition) | unique | length == 2 and all(. != ""))'
weights=$(ask n1 models |
    jq -r 'first(.models[] | select(.name == "mine:latest")).weights')
! ctl n1 model remove mine all -y -r test >"$work/remove.log" 2>&1 &&
    grep -q "or settings on n./ollama (weights $weights)" "$work/remove.log" ||
    fail "droverctl removes two system prompts"
define n1 'Be\nbrief.'
define n2 'brief.\nBe'
changes 409 DELETE /api/delete '{"model": "mine"}' ||
    fail "the order of a prompt's lines is ignored"
grep -q "n1/ollama (weights $weights)" "$work/change.log" ||
    fail "the router shows another ID than droverctl"
define n2 'Be\nbrief.'
# The manifests still differ, as after a copy by drover.
echo >>"$(echo "$work"/n2-models/manifests/*/library/mine/latest)"
changes 200 POST /api/copy '{"source": "mine", "destination": "equal"}' ||
    fail "equal definitions are reported as different"

model=$library/private-damaged-copy
copy n1 padded "$model"
printf damaged | dd of="$blob" bs=1 seek=300000 conv=notrunc status=none
output_has '"error":"digest mismatch: .* on node n1 is .* not tried' \
    curl -sS "http://$(router_of n2)/api/pull" -d "{\"model\": \"$model\"}" ||
    fail "the failed copy is not explained"

# The registry has other files for a model that looks as if it was pulled.
model=$library/outdated
copy n1 padded "$model"
truncate -s -1 "$work/n1-models/manifests/$model/latest"
changes 200 POST /api/copy '{"source": "tiny", "destination": "refresh"}'
await "the model to be listed" has n1 models \
    "any(.models[]; .name == \"$model:latest\")"
! ctl n1 -t 100 model copy "$model" n2 --wait -r test >"$work/pull.log" 2>&1 &&
    grep -q 'digest mismatch' "$work/pull.log" &&
    output_lacks outdated curl -sS "${url_of[n2]}/api/tags" &&
    no_match outdated "$work/registry.log" ||
    fail "a copy has used the registry"
output_has '"error":"no other node' curl -sS "http://$(router_of n2)/api/pull" \
    -d "{\"model\": \"$library/private-gone\", \"peers_only\": true}" ||
    fail "a copy without a source does not fail"

pull_to_n2 "$library/public"
grep -q /public/ "$work/registry.log" || fail "the registry logs no names"
no_match private "$work/registry.log" || fail "the registry learned a name"
