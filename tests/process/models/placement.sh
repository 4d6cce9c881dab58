#!/bin/bash
# Plans place a wanted model on the nodes with the right labels.  The model
# moves before its node is drained, and is placed again when its node is lost.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/placement-library.sh"
time_scale 4

node_with_ollama n1 small
real_post /api/copy '{"source": "tiny", "destination": "Own"}'
node_with_ollama n2 'fast, new'
node_with_ollama n3 fast
await_placement 3
await 'three voters' members n1 voter 3
for node in n1 n2 n3; do
	await "$node to see the model" has $node models \
	    '.models | any(.name == "Own:latest")'
done

refused() {
	local said=$1
	shift
	! ctl n1 model "$@" >"$work/out" 2>&1 && grep -q "$said" "$work/out" ||
	    fail "model $*: $(cat "$work/out")"
}
refused 'no such model' want owm 1
refused 'as 2-5' want own 3-1
refused 'that model has no placement' unmanage own

# No node has this label.
ctl n2 model want own:latest 1 --labels fast,huge --idle 2s >/dev/null
await_within 90 'a fault that says why' has n1 faults '.faults | any(.class ==
    "placement.unmet" and .state != "suspected" and (.text | test("labels")))'
# A new leader inherits the fault at once, but has its own findings a tick
# later.
await 'the list to report the failure' \
    output_has 'own cannot be placed' ctl n3 placements
# The fault belongs to the cluster, which has no log.
unmet=$(ask n1 faults | jq '.faults[] | select(.class == "placement.unmet").id')
await 'an export of the fault' \
    ctl n1 incident export "F$unmet" --file "$work/unmet"
ctl n1 incident export "F$unmet" --file "$work/again" >"$work/out" 2>&1
no_match -q warning "$work/out" || fail "the export: $(cat "$work/out")"

# approve CLASS NODE OPERATION...: approve the proposed plan, which must have
# these steps, and wait until it succeeds.
waits() {
	has "$asked" plans ".plans | any(.class == \"placement.$1\" and
	    .node == \"$2\" and .state == \"proposed\")"
}
approve() {
	local id
	await_within 90 "a plan for placement.$1 on $2" waits "$1" "$2"
	id=$(ask "$asked" plans | jq ".plans[] | select(.node == \"$2\" and
	    .state == \"proposed\" and .class == \"placement.$1\") | .id")
	has "$asked" "plans/$id" "[.steps[].operation] | join(\" \") ==
	    \"${*:3}\"" || fail "$(ctl "$asked" plan "$id")"
	ctl "$asked" approve "$id" --yes -r 'as wanted' >/dev/null
	await_within 120 "plan $id to succeed" has "$asked" "plans/$id" \
	    '.plans[0].state == "succeeded"'
}
asked=n1

# The model is pulled from another node, and requests do not unpin it.
ctl n1 model want OWN 1 --labels new >/dev/null
approve short n2 model.pull model.keep model.unload
curl -sSf "http://$(router_of n3)/api/generate" -d '{"model": "Own",
    "prompt": "a", "stream": false, "options": {"num_predict": 1}}' >/dev/null
curl -sS "${url_of[n2]}/api/ps" | jq -e '.models[0].expires_at > "2100"' \
    >/dev/null ||
    fail "the model is not kept loaded: $(curl -sS "${url_of[n2]}/api/ps")"
await 'all to be well' is_quiet n1
placed n1 '.ready == ["n2/ollama"] and .idle_ms == 2000' ||
    fail "$(ctl n1 placements)"

# No other node is eligible, so a drain would not wait for a move.
ctl n1 -j drain n2 --preview | jq -e '.preview.models[] |
    select(.name == "Own:latest") | .moves == false' >/dev/null ||
    fail "$(ctl n1 drain n2 --preview)"

# The node keeps serving until the model is ready on another node.
ctl n1 model want own 1 --labels fast >/dev/null
output_has 'moved first' ctl n1 drain n2 --preview ||
    fail "$(ctl n1 drain n2 --preview)"
output_has 'once Own:latest is ready' ctl n1 drain n2 -r 'new kernel' --yes ||
    fail 'the drain does not say what it waits for'
drain_is() {
	has n1 nodes/n2 ".node.drain == \"$1\""
}
await_within 90 'a plan to move the model' waits short n3
drain_is waiting || fail "n2 does not wait: $(ctl n1 node n2)"
approve short n3 model.pull model.keep model.unload
await 'n2 to be drained' drain_is drained
holds n3 Own || fail 'n3 has not loaded the model'

curl -sSf "${url_of[n2]}/api/generate" -d '{"model": "Own", "keep_alive": 0}' \
    >/dev/null
await 'n2 to unload the model' \
    has n1 models '.models | any(.name == "Own:latest"
    and .node == "n2" and .state == "stored")'
ctl n1 undrain n2 >/dev/null

# The leader, which has the model, is lost.  The next leader places it again.
ctl n1 cluster transfer n3 >/dev/null || true
kill_node n3
approve short n2 model.keep model.unload
holds n2 Own || fail 'n2 has not loaded the model'

# With a count of zero, the last replica is unloaded.
ctl n1 model want own 0 >/dev/null
approve idle n2 model.unload model.load
lacks n2 Own || fail 'n2 still has the model loaded'
ctl n1 model unmanage Own:latest >/dev/null
has n1 placements '.placements == []' || fail "$(ctl n1 placements)"
