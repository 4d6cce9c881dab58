#!/bin/bash
# The history's disk fills up, and later becomes read-only.  Monitoring
# continues, the problem is reported, and recording resumes by itself.
. "$(dirname "$0")/../lib/library.sh"
allow_crash KILL recorder

# Mounting a file system needs a user namespace or root.
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	if unshare -rm true 2>/dev/null; then
		exec env DROVER_UNSHARED=yes unshare -rm bash "$0" "$@"
	fi
	skip "cannot create a mount namespace"
fi
run=$work/run
state=$work/state
. "$tests/lib/history-library.sh"
mkdir -m 0700 "$run" "$state"
mount -t tmpfs -o size=96m,mode=0700 none "$state" ||
    skip "cannot mount a tmpfs"
cleanup_test() {
	umount -l "$state" 2>/dev/null || true
}
history_conf "store:" "  series: off"
start droverd "$bin/droverd" -f "$work/drover.conf"
droverd=$last
# told KIND COUNT: succeed if there are at least COUNT such events.
told() {
	[ "$("$bin/droverstat" -d "$run" -e | grep -c "$1")" -ge "$2" ]
}
await "steps are recorded" has_steps 10

# Fill the disk completely.  Existing records must be kept.
before=$(steps | wc -l)
full() {
	dd if=/dev/zero of="$state/ballast" bs=4k oflag=append conv=notrunc \
	    2>/dev/null || true
	told store.trouble 1
}
await "the recording failure is reported" full
"$bin/droverstat" -d "$run" -e | grep 'store.trouble' |
    grep -q 'No space' || fail "the event gives no reason"
shown=$(version)
await "the segment is still updated" shown_on "$shown" 10
rm "$state/ballast"
await "the recovery is reported" told store.mended 1
await "recording continues" has_steps $((before + 20))

# Restart the recorder on a read-only file system.
mount --bind "$state/flight" "$state/flight" &&
    mount -o remount,bind,ro "$state/flight" || fail "cannot mount read-only"
pkill -KILL -P "$droverd" -x drover-recorder || fail "no recorder to kill"
await "the second failure is reported" told store.trouble 2
"$bin/droverstat" -d "$run" -e | grep 'store.trouble' |
    grep -q 'Read-only' || fail "the event gives no reason"
shown=$(version)
await "the segment is still updated" shown_on "$shown" 10
before=$(steps | wc -l)
# Unmount lazily, because the recorder may be creating a file there.
umount -l "$state/flight"
await "the second recovery is reported" told store.mended 2
await "recording continues again" has_steps $((before + 20))
steps >/dev/null || fail "part of the recording is damaged"
kill -TERM "$droverd"
await "droverd to exit" gone "$droverd"
