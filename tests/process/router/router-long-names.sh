#!/bin/bash
# A key names 64 models, on a member and on a non-member, and a model whose name
# exceeds 64 bytes can be loaded and placed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
name=hf.co/bartowski/mistralai_Mistral-Small-3.2-24B-Instruct-2506-GGUF
model=$name:Q4_K_M
others=$(seq -f "$name:Q%g" -s , 63)

# gives STATUS NODE
gives() {
	[ "$(curl -sS --max-time 20 -o "$work/answer" -w '%{http_code}' \
	    -H "Authorization: Bearer $secret" "$(router_of "$2")/api/generate" \
	    -d "{\"model\": \"$model\", \"prompt\": \"a\",
	    \"options\": {\"num_predict\": 2}}")" = "$1" ]
}
parts_are() {
	[ "$("$bin/droverstat" -d "$work/n2/run" -t key_models -c key |
	    grep -c team)" = "$1" ]
}
is_loaded() {
	has n1 models '.models[0].state == "loaded"'
}
approve_placement() {
	local plan
	plan=$(ask n1 plans |
	    jq -e '.plans[] | select(.state == "proposed").id') &&
	    ctl n1 approve "$plan" -y >"$work/out"
}
is_unloaded() {
	! is_loaded
}

mock_server a ollama 0 "$model"
found_cluster 'backends:' "  - {name: a, url: \"$mock_url\"}"
seat=--plain join_node n2

secret=$(ctl n1 key put team --models "$others,$model" 2>"$work/out") ||
    fail "64 models are refused: $(cat "$work/out")"
ctl n2 keys | grep -qF "$model" || fail "the listing lacks the last model"
for node in n1 n2; do
	await "$node allows the last model" gives 200 $node
done
parts_are 5 || fail "n2 does not publish the whole list"
ctl n1 key put team --models "$others" >"$work/out" || fail "$(cat "$work/out")"
for node in n1 n2; do
	await "$node refuses the removed model" gives 403 $node
done
ctl n1 key revoke team >"$work/out" || fail "$(cat "$work/out")"
await "the list is withdrawn" parts_are 0

await "the model is loaded" is_loaded
await "the unload is accepted" \
    ctl n1 unload n1/a "$model" -r test --force n1/a -y >"$work/out"
await "the model is unloaded" is_unloaded
ctl n1 model want "$model" 1 -r test >"$work/out" 2>&1 ||
    fail "cannot place the model: $(cat "$work/out")"
await "the placement is approved" approve_placement
await "the placement loads the model" is_loaded
# Published rows abbreviate the name visibly, and keep its tag.
await "the name is abbreviated" output_has '~[0-9a-f]*~.*:Q4_K_M' \
    "$bin/droverstat" -d "$work/n2/run" -j -t plan -c device
