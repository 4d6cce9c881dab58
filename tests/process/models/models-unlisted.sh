#!/bin/bash
# A model that was created a moment ago, directly on a real Ollama, is copied
# from that server.  Its registry, a mock, never learns its name.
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

pull_to_n2 "$library/public"
grep -q /public/ "$work/registry.log" || fail "the registry logs no names"
no_match private "$work/registry.log" || fail "the registry learned a name"
