#!/bin/bash
# A model store fills up.  The preview of disk.clean and the result of its step
# name the unused file, and the plan fails when the disk fills again.  A full
# state directory elsewhere gets no such plan.
. "$(dirname "$0")/../lib/library.sh"
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -rm true 2>/dev/null || skip "cannot create a mount namespace"
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -rm bash "$0" "$@"
fi
command -v jq >/dev/null || skip "jq is not installed"
time_scale 2

mkdir "$work/models" "$work/volume"
mount -t tmpfs -o size=8m none "$work/models" || skip "cannot mount a tmpfs"
mount -t tmpfs -o size=1g,nr_inodes=2000 none "$work/volume"
cleanup_test() {
	umount -l "$work/models" "$work/volume" || true
}
mkdir "$work/models/blobs" "$work/models/manifests" "$work/volume/many"
unused=$work/models/blobs/sha256-$(printf 'b%.0s' $(seq 64))
head -c 4194304 /dev/zero >"$unused"
touch -d '3 days ago' "$unused"
cat >"$work/drover.conf" <<END
node:
  name: n1
collect:
  interval: 200ms
  model_store: $work/models
backend:
  discover: false
router:
  listen: ""
  peers: ""
END
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/volume/state"

ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}

# json_is FILTER COMMAND...
json_is() {
	local filter=$1 shown
	shift
	shown=$(ctl -j "$@") && jq -e "$filter" >/dev/null <<<"$shown"
}

cleans='[.plans[] | select(.strategy == "disk.clean")]'
files='1 file, 4194304 bytes (4.0M): sha256-bbbbbbbbbbbb\*'

# The store has 24% free, and the file system of the state runs out of inodes.
head -c 2200000 /dev/zero >"$work/models/other"
await "droverd to start" ctl status
(cd "$work/volume/many" && seq 1900 | xargs touch)
await "the fault of the state directory to be escalated" json_is \
    '.faults[] | select(.class == "disk.full") | .state == "escalated"' faults
json_is "$cleans | length == 0" plans --ended || fail "$(ctl plans --ended)"
rm -r "$work/volume/many"

head -c 1800000 /dev/zero >>"$work/models/other"
await "a plan for the store" json_is "$cleans | length == 1" plans
id=$(ctl -j plans | jq "$cleans | .[0].id")
json_is "any(.faults[]; .plan == $id)" faults || fail "$(ctl -j faults)"
# A plan is replaced when its list of files changes.
touch -d '4 days ago' "$unused"
await "a new plan" json_is "$cleans | length == 1 and .[0].id != $id" plans
id=$(ctl -j plans | jq "$cleans | .[0].id")
await "the plan to name the file" output_has "^impact: removes $files" \
    ctl plan "$id"
await "the preview to name the file" output_has "^impact: removes $files" \
    ctl approve "$id" -r full --preview
# The console shows this column.
await "the plan table to name the file" output_has "removes $files" \
    "$bin/droverstat" -d "$work/run" -t plan -c impact

ctl approve "$id" -r full >"$work/approve.log" 2>&1 ||
    fail "cannot approve the plan"
grep -q "^impact: removes $files" "$work/approve.log" ||
    fail "the approval does not show the impact"
await "the step to name the file" output_has "removed $files" ctl plan "$id"
[ ! -e "$unused" ] || fail "the unused file was not removed"

# The leader must see the free space before it is used up again.
await "the verification" json_is "$cleans | .[0].state == \"verifying\"" \
    plans
for _ in 1 2 3; do
	last=$(ctl -j nodes | jq -r '.nodes[0].sampled')
	await "another sample" json_is \
	    ".nodes[0] | .sampled != $last and .store_free > 4000000" nodes
done
cat /dev/zero >>"$work/models/other" 2>/dev/null || true
await "the plan to fail" output_has 'the disk is full again' ctl plan "$id"
json_is "$cleans | all(.state != \"succeeded\")" plans --ended ||
    fail "the cleanup counts as a success"
