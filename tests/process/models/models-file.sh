#!/bin/bash
# A model that exists only as a file of a llama-server is copied to the Ollama
# of another node, without internet access.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/cluster-library.sh"

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
real_install
mkdir "$work/files"
cp "$real/tiny.gguf" "$work/own.gguf"
ln -s "$real/vectors.gguf" "$work/files/listed.gguf"
head -c 1000 "$real/tiny.gguf" >"$work/files/cut.gguf"
real_start llama-server 0 -m "$work/own.gguf" --alias own
at_one=$real_url one=$real_pid
cd "$work" || exit
real_start llama-server 0 -m own.gguf --alias relative
at_relative=$real_url
real_several "$work/files"
at_several=$real_url
found_cluster 'backends:' '  - name: one' "    url: $at_one" \
    '  - name: relative' "    url: $at_relative" \
    '  - name: several' "    url: $at_several"
mkdir "$work/near"
ln -s "$real/tiny.gguf" "$work/near/listed.gguf"
ln -s "$real/tiny.gguf" "$work/near/local.gguf"
real_several "$work/near"
at_near=$real_url
real_start ollama 0 HTTPS_PROXY=http://127.0.0.1:9
seat=--plain join_node n2 'backends:' '  - name: ollama' "    url: $real_url" \
    '  - name: near' "    url: $at_near"
await_keys 2

knows() {
	output_has "\"$1[\":]" curl -sS "http://$(router_of n2)/api/tags"
}
for model in own relative cut local tiny; do
	await "n2 to list $model" knows $model
done
# A server with several models rejects any request that names none, which does
# not mean that it supports embeddings.
curl -sS "http://$(router_of n2)/api/show" -d '{"model": "local"}' |
    jq -e '.capabilities | any(. == "completion") and all(. != "embedding")' \
    >/dev/null || fail 'a chat model is shown as an embedding model'
pull() {
	curl -sSN --max-time 100 "http://$(router_of n2)/api/pull" \
	    -d "{\"model\": \"$1\"}" >"$work/pull.log"
}
# is_made_of MODEL FILE: succeed if Ollama's model uses that file as its blob.
is_made_of() {
	output_has "blobs/sha256-$(sha256sum <"$2" | cut -c 1-64)" \
	    real_post /api/show "{\"model\": \"$1\"}"
}

# The pull waits for a source that is briefly silent.
kill -STOP "$one"
await 'n2 to see the backend as silent' has n2 backends \
    '.backends | any(.name == "one" and .state == "silent")'
pull own &
client=$!
await 'the pull to wait' has n2 transfers '.transfers | length > 0'
kill -CONT "$one"
wait $client
grep -q '"status":"pulling from node n1"' "$work/pull.log" &&
    grep -qx '{"status":"success"}' "$work/pull.log" || fail 'no pull from n1'
is_made_of own "$work/own.gguf" || fail 'the copied model differs'
output_has '"done":true' real_post /api/generate '{"model": "own",
    "prompt": "a", "options": {"num_predict": 1, "num_thread": 1}}' ||
    fail 'the copied model does not generate'
output_lacks 127.0.0.1 curl -sS "$real_url/api/tags" ||
    fail 'a temporary name is still listed'

# A changed file is a different model, even while Ollama still has the deleted
# one in memory.
curl -sSf -X DELETE "http://$(router_of n2)/api/delete" \
    -H 'Drover-Backend: n2/ollama' -d '{"model": "own"}'
cp "$real/vectors.gguf" "$work/new.gguf"
mv "$work/new.gguf" "$work/own.gguf"
pull own
is_made_of own "$real/vectors.gguf" || fail 'the old model was copied'

# A path that a backend reports is served only if the file is a model.
curl -sSf -X DELETE "http://$(router_of n2)/api/delete" \
    -H 'Drover-Backend: n2/ollama' -d '{"model": "own"}'
echo secret >"$work/new.gguf"
mv "$work/new.gguf" "$work/own.gguf"
pull own
grep -q 'from the cluster: .*not a GGUF file' "$work/pull.log" ||
    fail 'a file that is not a model was accepted'
pull relative
grep -q 'from the cluster: .*absolute model path' "$work/pull.log" ||
    fail 'the error gives no reason'
pull cut
grep -q '"error":"Ollama cannot create a model from' "$work/pull.log" &&
    [ "$(grep -c 'pulling from node' "$work/pull.log")" = 1 ] ||
    fail 'a broken file was not reported, or pulled twice'
output_lacks 127.0.0.1 curl -sS "$real_url/api/tags" ||
    fail 'a temporary name is still listed'

# A plan copies one model of a multi-model server without loading it.  A
# llama-server on the target node with the same model name counts neither as a
# source nor as the finished copy.
await 'a feature level that supports these plans' has n1 cluster/status \
    '.state.feature_level >= 11'
await 'n1 to list the models of n2' has n1 backends \
    '[.backends[] | select(.node == "n2" and .models_stored > 0)] | length == 2'
! ctl n1 model copy local n2 --yes -r why >"$work/local.log" 2>&1 &&
    grep -q 'no other node can supply local' "$work/local.log" ||
    fail 'a copy without another source was accepted'
timeout 120 "$bin/droverctl" -d "$work/n1/run" model copy listed n2 --wait \
    --yes -r 'for a test' >"$work/copy.log" 2>&1 || fail 'model copy failed'
is_made_of listed "$real/vectors.gguf" || fail 'the copied model differs'
