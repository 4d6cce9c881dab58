#!/bin/bash
# Three nodes fetch a model that one node has.  The origin sends it at most
# twice, and the third node gets it from the other two.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
real_install
# ollama_of NODE: start the node's Ollama without internet access.
declare -A url_of
ollama_of() {
	real_start ollama 0 "OLLAMA_MODELS=$work/$1-models" \
	    HTTPS_PROXY=http://127.0.0.1:9
	url_of[$1]=$real_url
}
ollama_of n1
real_models large
found_cluster 'backends:' '  - name: ollama' "    url: ${url_of[n1]}"
# Use non-members.  A core restarts when it becomes a member, and meanwhile its
# router would not learn about other transfers of the model.
for node in n2 n3 n4; do
	ollama_of "$node"
	seat=--plain join_node "$node" 'backends:' '  - name: ollama' \
	    "    url: ${url_of[$node]}"
done
await_keys 4
await 'a feature level that supports these plans' has n1 cluster/status \
    '.state.feature_level >= 11'
await 'n1 to list all Ollama servers' has n1 backends \
    '.backends | length == 4 and all(.state == "up")'
knows_large() {
	curl -sS "http://$(router_of "$1")/api/tags" | grep -q large:latest
}
for node in n2 n3 n4; do
	await "$node to list the model" knows_large "$node"
done

ctl n1 model copy large n2 n3 n4 --wait --timeout 200 -r 'for all' --yes \
    >"$work/copy" 2>&1 || fail "model copy failed: $(cat "$work/copy")"
for node in n2 n3 n4; do
	curl -sS "${url_of[$node]}/api/tags" | grep -q large:latest ||
	    fail "$node does not have the model: $(cat "$work/copy")"
	# Ollama spends at least a second on each file that it downloads.
	[ "$(grep -c 'downloading .* part' \
	    "$work/server-${url_of[$node]##*:}.log")" -le 1 ] ||
	    fail "the Ollama of $node downloaded a small file"
done
has n1 models '[.models[] | select(.name == "large:latest")] | length == 4' ||
    fail 'the command returned before the leader listed the replicas'

# given NODE: print the blob bytes that the node has sent, as a multiple of the
# model size.
size=$(stat -c %s "$real/large.gguf")
given() {
	jq -s "map(select(.path | startswith(\"/api/v1/store/blobs\")) |
	    .sent_bytes) | add // 0 | . / $size" \
	    "$work/$1/state/access.log"
}
# more_from NODE TIMES: succeed if that multiple exceeds TIMES by more than 0.1.
more_from() {
	awk "BEGIN { exit !($(given "$1") > $2 + 0.1) }"
}
await 'n1 to log the bytes that it sent' more_from n1 1.8
for node in n1 n2 n3 n4; do
	awk "BEGIN { exit !($(given "$node") < 2.1) }" ||
	    fail "$node sent too many copies $(given "$node") times"
done

# A single receiver fetches parts from several nodes at once.  The router
# handles the deletion with a table that is at least as new as the one awaited
# here.
await 'the plans to have acted' has n1 plans \
    '.plans | all(.state != "running")'
await 'n4 to see all four replicas' has n4 models \
    '[.models[] | select(.name == "large:latest")] | length == 4'
await 'n4 to see no running transfer' has n4 transfers \
    '.transfers | all(.state != "running")'
curl -sSf -X DELETE "http://$(router_of n4)/api/delete" \
    -H 'Drover-Backend: n4/ollama' -d '{"model": "large"}' ||
    fail 'the model was not removed'
# A partial file makes Ollama download the weights, as a slow upload would.
weights=$(find "$work/n1-models/blobs" -size +100M)
touch "$work/n4-models/blobs/${weights##*/}-partial"
n2=$(given n2) n3=$(given n3)
curl -sSN --max-time 100 "http://$(router_of n4)/api/pull" \
    -d '{"model": "large"}' >"$work/pull"
tail -n 1 "$work/pull" | grep -q success ||
    fail "the pull failed: $(cat "$work/pull")"
await 'n2 to have given a part' more_from n2 "$n2"
await 'n3 to have given a part' more_from n3 "$n3"
