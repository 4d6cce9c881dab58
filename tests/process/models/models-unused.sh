#!/bin/bash
# The first alert about a full store names the unused model, its size and the
# command that removes it.  drover proposes no removal itself.
. "$(dirname "$0")/../lib/library.sh"
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -rm true 2>/dev/null || skip "cannot create a mount namespace"
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -rm bash "$0" "$@"
fi
time_scale 4

store=$work/models
manifest=$store/manifests/registry.ollama.ai/library/forgotten/latest
mkdir "$store"
mount -t tmpfs -o size=8m none "$store" || skip "cannot mount a tmpfs"
cleanup_test() {
	umount -l "$store" || true
}
mkdir -p "$store/blobs" "${manifest%/*}"
digest=$(head -c 3M /dev/zero | sha256sum | cut -c -64)
head -c 3M /dev/zero >"$store/blobs/sha256-$digest"
echo "{\"schemaVersion\": 2, \"config\": {\"digest\": \"\"},
    \"layers\": [{\"digest\": \"sha256:$digest\"}]}" >"$manifest"

mock_server ollama ollama 0 forgotten:latest loaded=0
start webhook python3 "$mock_program" webhook "$work/webhook.port" \
    "$work/alerts.log"
await 'the receiver' test -s "$work/webhook.port"
cat >"$work/drover.conf" <<END
node: {name: n1}
collect: {interval: 500ms, model_store: $store}
backends:
  - {name: ollama, kind: ollama, url: "$mock_url"}
router: {listen: "", peers: ""}
notify:
  - {name: hook, webhook: "http://127.0.0.1:$(<"$work/webhook.port")/"}
END
mkdir -m 0750 "$work/state"
echo '[{"model": "forgotten:latest", "idle_ms": 604800000}]' \
    >"$work/state/model-use-ollama.json"
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"
await 'the model' output_has forgotten "$bin/droverctl" -d "$work/run" models

cat /dev/zero >"$store/other" 2>/dev/null || true
await_within 90 'an alert' \
    grep -q '"disk\.full".*filesystem/models' "$work/alerts.log"
for text in '3.0 MiB' "OLLAMA_HOST=$mock_url ollama rm forgotten:latest"; do
	grep -qF "$text" "$work/alerts.log" ||
	    fail "the alert lacks \"$text\": $(grep -o '"text".*' \
	    "$work/alerts.log")"
done
"$bin/droverctl" -d "$work/run" -j plans | jq -e '.plans |
    all(.class != "disk.full")' >/dev/null || fail 'a plan was proposed'
