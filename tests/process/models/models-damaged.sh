#!/bin/bash
# A model file of a real Ollama is corrupted without Ollama noticing.  A plan
# fetches the file from another node and restores the model.  If no node has the
# file, nothing is changed and the fault is escalated.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/placement-library.sh"
time_scale 4

settings=('scrub:' '  interval: 2s' 'policies:' '  - name: repair'
    '    class: model.damaged' '    stage: auto')
collect_lines="  model_store: $work/n1-models" node_with_ollama n1 one \
    "${settings[@]}"
store=$work/n2-models
collect_lines="  model_store: $store" seat=--plain node_with_ollama n2 two \
    "${settings[@]}"
# On n2, tiny has the same weights but a different manifest.
real_post /api/create '{"model": "tiny", "from": "tiny", "system": "Be brief"}' |
    tail -n 1 | grep -q success ||
    fail 'cannot create a model with a system prompt'
await_placement 2
await 'n2 to see the other replica' has n2 models '.models | any(.name ==
    "tiny:latest" and .node == "n1")'
manifest=$store/manifests/registry.ollama.ai/library/tiny/latest
cp "$manifest" "$work/manifest"

# rot FILE: corrupt a file without changing its size or modification time.
rot() {
	touch -r "$1" "$work/time"
	printf '\125\252' | dd of="$1" bs=1 seek=$(($(stat -c %s "$1") - 2)) \
	    conv=notrunc status=none
	touch -r "$work/time" "$1"
}
is_sound() {
	[ "$(sha256sum <"$1")" = "${1##*-}  -" ]
}
has_nothing_else() {
	cmp "$manifest" "$work/manifest" || fail 'the manifest differs'
	curl -sS "${url_of[n2]}/api/tags" |
	    jq -e '[.models[].name] == ["tiny:latest"]' >/dev/null ||
	    fail "still listed: $(curl -sS "${url_of[n2]}/api/tags")"
	[ -z "$(find "$store" -type f \( -name 'drover*' -o \
	    -name '*-partial*' \))" ] ||
	    fail 'a temporary file was left'
}

weights=$(find "$store/blobs" -size +100k)
rot "$weights"
! is_sound "$weights" || fail 'the file was not corrupted'
await_within 180 'the repair' has n1 'plans?ended=yes' '.plans | any(.class ==
    "model.damaged" and .target == "n2/ollama" and .state == "succeeded")'
is_sound "$weights" || fail 'the weights are still damaged'
has_nothing_else
has n1 faults '.faults | all(.class != "model.damaged" or .node == "n2")' ||
    fail "n1 is blamed: $(ctl n1 faults)"

system=$(grep -lx 'Be brief' "$store"/blobs/*)
# An interrupted download leaves these files.
touch "$system-partial" "$system-partial-0"
rot "$system"
cp "$system" "$work/system"
await_within 180 'a person to be called' has n1 faults '.faults | any(.class ==
    "model.damaged" and .state == "escalated" and
    (.text | test("still damaged: no other node")))'
cmp "$system" "$work/system" || fail 'the damaged file was not restored'
has_nothing_else

# Ollama does not list a model whose configuration it cannot read.
lists_tiny() {
	has n1 models ".models | any(.name == \"tiny:latest\" and
	    .node == \"n2\") == $1"
}
config=$store/blobs/$(jq -r '.config.digest | sub(":"; "-")' "$manifest")
mv "$config" "$work/config"
await_within 90 'the model to leave the list' lists_tiny false
mv "$work/config" "$config"
await_within 90 'the model to return' lists_tiny true
[ "$(grep -c 'fault.resolved.*model.damaged' "$work/n1.log")" -eq 1 ] ||
    fail 'the fault was resolved although the file is damaged'
has n1 faults '.faults | all(.text | test("still.*still") | not)' ||
    fail "the reason is repeated: $(ctl n1 faults)"
