#!/bin/bash
# A copy that did not fit succeeds as soon as the operator has freed space, even
# though the node's last sample still shows a full disk.
. "$(dirname "$0")/../lib/library.sh"
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -m true 2>/dev/null || skip "cannot create a mount namespace"
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -m bash "$0" "$@"
fi
. "$tests/lib/placement-library.sh"

store=$work/n2-models
mkdir "$store"
mount -t tmpfs -o size=32m none "$store" || skip "cannot mount a tmpfs"
cleanup_test() {
	umount -l "$store" || true
}

pull() {
	curl -sSN --max-time 200 "http://$receiver/api/pull" \
	    -H 'Drover-Backend: n2/ollama' -d '{"model": "tiny"}' |
	    tee "$work/pull.log"
}

is_sampled_as_full() {
	"$bin/droverstat" -1 -d "$work/n2/run" -j -t device | jq -e '
	    .tables.device | any(.node == "n2" and
	    .name == "filesystem/models" and .free == 0)'
}

node_with_ollama n1 one
node_with_ollama n2 two
curl -sSf -X DELETE "$real_url/api/delete" -d '{"model": "tiny"}'
cat /dev/zero >"$store/filler" 2>/dev/null || true
await_placement 2
receiver=$(router_of n2)
await 'a sample of the full disk' is_sampled_as_full
await 'the refusal' output_has 'no space left for the model' pull

# Use several steps, so that a well-timed sample cannot make the test pass.
for megabytes in 0.1 0.2 0.3 0.4 0.5; do
	truncate -s -100K "$store/filler"
	output_has "needed, $megabytes MB free" pull ||
	    fail "the refusal does not report $megabytes MB as free"
done
rm "$store/filler"
output_has '"status":"success"' pull || fail 'the freed space was not used'
