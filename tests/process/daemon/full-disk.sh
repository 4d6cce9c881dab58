#!/bin/bash
# Root fills ext4, so that drover's user cannot even reuse the blocks that it
# frees.  No process exits, and the fault and an approved cleaning are recorded.
# droverd also starts on that disk, and recovers when space returns.
. "$(dirname "$0")/../lib/library.sh"
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -mn true 2>/dev/null || skip 'mounting ext4 needs root'
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -mn bash "$0" "$@"
fi
time_scale 4
ip link set lo up

disk=$work/disk
blob=$disk/models/blobs/sha256-$(printf 'b%.0s' {1..64})
chmod 0755 "$work"
mkdir -m 0755 "$disk" "$work/libexec"
install -m 0755 "$bin"/drover-{core,router,effector,recorder,rrd,gpu} \
    "$bin/drover-webhook" "$work/libexec"
truncate -s 1G "$work/image"
mkfs.ext4 -q -b 4096 -N 2000 -J size=4 "$work/image"
mount -o loop "$work/image" "$disk" || skip 'cannot mount a loop device'
cleanup_test() {
	umount -l "$disk" || true
}
install -d -o nobody "$disk"/models{,/blobs,/manifests}
fallocate -l 450M "$blob"
touch -d '3 days ago' "$blob"
start webhook python3 "$mock_program" webhook "$work/webhook.port" \
    "$work/alerts.log"
await 'the receiver' test -s "$work/webhook.port"
cat >"$work/drover.conf" <<END
node: {name: n1}
collect: {interval: 500ms, model_store: $disk/models}
backend: {discover: false}
notify:
  - {name: hook, webhook: "http://127.0.0.1:$(<"$work/webhook.port")/"}
END

ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}

# has RESOURCE FILTER
has() {
	api_request "$work/run/core.sock" 30 GET "$1" >"$work/response.log" &&
	    jq -e "$2" "$work/response.log" >/dev/null
}

processes_are_up() {
	"$bin/droverstat" -d "$work/run" -j -t process | jq -e '.tables.process |
	    map(select(.state == "up") | .name) |
	    contains(["core", "router", "effector", "recorder"])'
}

start_droverd() {
	start droverd "$bin/droverd" --service --user nobody \
	    --router-user daemon -f "$work/drover.conf" -r "$work/run" \
	    -s "$disk/state" --libexec-directory "$work/libexec"
	droverd=$last
	await 'the processes' processes_are_up
}

stop_droverd() {
	has 'events?limit=1000' '.events | all(.kind != "process.exit")' ||
	    fail "a process has exited: $(ctl events | grep process.exit)"
	kill "$droverd"
	wait "$droverd"
}

# ext4 keeps the blocks that a failed call has allocated.
fill() {
	touch "$disk/big" "$disk/rest"
	! fallocate -l 1G "$disk/big" 2>/dev/null || fail 'the disk is not full'
	cat /dev/zero >>"$disk/rest" 2>/dev/null || true
}

accepts_note() {
	api_request "$work/run/core.sock" 30 POST notes \
	    '{"object": "n1", "text": "kept"}' | jq -e '.reply.number == 1000'
}

start_droverd
await 'the log' accepts_note
fill
plan='[.plans[] | select(.strategy == "disk.clean" and .class == "disk.full")]'
await_within 90 'a plan' has plans "${plan}[0].state == \"proposed\""
id=$(jq -r "${plan}[0].id" "$work/response.log")
await 'an alert' grep -q '"disk\.full"' "$work/alerts.log"
fill
ctl approve "$id" -r full </dev/null >"$work/approve.log" 2>&1
await 'the cleaning' output_has 'removed 1 file' ctl plan "$id"
[ ! -e "$blob" ] || fail 'the unused file remains'
stop_droverd

fill
: >"$work/alerts.log"
start_droverd
await_within 90 'an alert after the start' \
    grep -qE '"disk\.full"|disk is full' "$work/alerts.log"
no_match -iE 'leader|quorum' "$work/alerts.log" ||
    fail 'an alert speaks of a cluster'
rm "$disk/big"
await 'the log to recover' accepts_note
output_has 'removed 1 file' ctl plan "$id" || fail 'the plan was lost'
stop_droverd
[ -z "$(find "$disk/state" -name '*damaged*' -o -name 'corrupt-*')" ] ||
    fail 'a file was set aside'
