#!/bin/bash
# An Ollama keeps its manifests where drover cannot see them, so disk.clean must
# refuse.  Once the model is linked from manifests-v2, it is copied and verified.
. "$(dirname "$0")/../lib/library.sh"
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -rm true 2>/dev/null || skip "cannot create a mount namespace"
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -rm bash "$0" "$@"
fi
. "$tests/lib/placement-library.sh"
time_scale 4

store=$work/n1-models
mkdir "$store" "$work/hidden"
mount -t tmpfs -o size=32m none "$store" || skip "cannot mount a tmpfs"
cleanup_test() {
	umount -l "$store" || true
}
mkdir "$store/manifests"
cat >"$work/hiding-ollama" <<END
#!/bin/sh
exec unshare -m sh -c 'mount --bind "$work/hidden" "$store/manifests" &&
    exec "$real/bin/ollama" serve'
END
chmod +x "$work/hiding-ollama"
real_ollama=$work/hiding-ollama real_start ollama 0 "OLLAMA_MODELS=$store" \
    OLLAMA_NOPRUNE=1
real_post /api/copy '{"source": "tiny", "destination": "shared"}'
touch -d '3 days ago' "$store"/blobs/*
blobs=$(ls "$store/blobs")
cat /dev/zero >"$store/filler" 2>/dev/null || true

collect_lines="  model_store: $store" found_cluster scrub: '  interval: 2s' \
    backends: '  - name: ollama' "    url: $real_url"
cleans='[.plans[] | select(.strategy == "disk.clean")]'
await_within 90 'a plan for the store' has n1 plans "$cleans | length > 0"
id=$(ctl n1 -j plans | jq "$cleans | .[0].id")
ctl n1 approve "$id" -r full >/dev/null
await 'the step to refuse' output_has 'nothing removed: ollama lists' \
    ctl n1 plan "$id"
[ "$(ls "$store/blobs")" = "$blobs" ] || fail 'files of a model were removed'
rm "$store/filler"

# add_blob: store the standard input, and print the digits of its digest.
add_blob() {
	local digits
	digits=$(tee "$work/blob" | sha256sum | cut -c 1-64)
	cp "$work/blob" "$store/blobs/sha256-$digits"
	echo "$digits"
}
variant=$(add_blob <"$work/hidden/registry.ollama.ai/library/shared/latest")
list=$(jq -n --arg digest "sha256:$variant" '{schemaVersion: 2,
    mediaType: "application/vnd.ollama.manifest.list.v2+json",
    manifests: [{digest: ("sha256:" + "0" * 64), runner: "llamacpp"},
    {digest: $digest, runner: "ggml"}]}' | add_blob)
names=$store/manifests-v2/ollama.com/library/shared
mkdir -p "$names"
ln -s "../../../../blobs/sha256-$list" "$names/latest"

node_with_ollama n2 two
await_placement 2
await 'n2 to see the model' output_has shared:latest \
    curl -sS "http://$(router_of n2)/api/tags"
curl -sSN --max-time 200 "http://$(router_of n2)/api/pull" \
    -H 'Drover-Backend: n2/ollama' -d '{"model": "shared"}' >"$work/pull.log"
real_has shared || fail 'the model was not copied'

damaged='.faults | any(.class == "model.damaged")'
has n1 faults "$damaged | not" || fail 'an absent variant counts as damage'
truncate -s -1 "$(find "$store/blobs" -size +100k)"
await_within 90 'the damage to be found' has n1 faults "$damaged"
