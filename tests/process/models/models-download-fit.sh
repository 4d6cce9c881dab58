#!/bin/bash
# A download that cannot fit in the model store has a fault from its start.  The
# test imitates the sparse file that Ollama creates for each blob that it pulls.
. "$(dirname "$0")/../lib/library.sh"
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -rm true 2>/dev/null || skip "cannot create a mount namespace"
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -rm bash "$0" "$@"
fi
command -v jq >/dev/null || skip "jq is not installed"
time_scale 10

mkdir "$work/models"
mount -t tmpfs -o size=20g none "$work/models" || skip "cannot mount a tmpfs"
cleanup_test() {
	umount -l "$work/models" || true
}
mkdir "$work/models/blobs" "$work/models/manifests"
cat >"$work/drover.conf" <<END
node: {name: n1}
collect: {interval: 200ms, model_store: $work/models}
backend: {discover: false}
router: {listen: "", peers: ""}
END
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"

# download NAME SIZE: start a download that stays recent throughout the test.
download() {
	truncate -s "$2" "$work/models/blobs/sha256-$1-partial"
	touch -d tomorrow "$work/models/blobs/sha256-$1-partial"
}

# faults_are FILTER: apply a filter to the faults of the store.
faults_are() {
	local shown
	shown=$("$bin/droverctl" -d "$work/run" -j faults) && jq -e \
	    "[.faults[] | select(.device == \"filesystem/models\")] | $1" \
	    >/dev/null <<<"$shown"
}

# Each download would fit by itself.
download a 12G
download b 13G
await "a major fault" faults_are 'length == 1 and (.[0] |
    .class == "predicted.disk.full" and .severity == "major" and
    (.text | test("cannot fit: it needs 25 GiB more; 20 GiB free")))'

touch -d yesterday "$work/models/blobs/sha256-b-partial"
await "the end of the fault, once a download is abandoned" faults_are \
    'all(.state == "cleared")'
