#!/bin/bash
# When the state's disk is full, commands are refused with a reply code, no
# acknowledged command is lost, and the node is still monitored.  Commands
# succeed again when space is freed, even if the core was killed meanwhile.
. "$(dirname "$0")/../lib/library.sh"

# Mounting a file system needs a user namespace or root.
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	if unshare -rm true 2>/dev/null; then
		exec env DROVER_UNSHARED=yes unshare -rm bash "$0" "$@"
	fi
	skip "cannot create a mount namespace"
fi
. "$tests/lib/door-library.sh"

mkdir -m 0700 "$state"
mount -t tmpfs -o size=64m,mode=0700 none "$state" ||
    skip "cannot mount a tmpfs"
cleanup_test() {
	umount -l "$state" 2>/dev/null || true
}
start_droverd
await "the API responds" ready
await "the node is registered" registered
start_client() {
	client "$work/$1.acked" "$1" 2>"$work/$1.log" &
	started="$started $!"
	client=$!
}
acked() {
	cat "$work"/?.acked 2>/dev/null | wc -l
}
more_acked() {
	[ "$(acked)" -ge $((before + 20)) ]
}
# Write notes of about a kilobyte until one is refused.
big=$(head -c 900 /dev/zero | tr '\0' x)
refused() {
	fill
	for _ in {1..50}; do
		answer=$(act POST notes \
		    "{\"object\":\"disk\",\"text\":\"$big\"}")
		[[ $answer != *'"number":5005'* ]] || return 0
	done
	return 1
}
# Fill the disk, including any space that a restart has freed.
fill() {
	dd if=/dev/zero of="$state/ballast" bs=4k oflag=append conv=notrunc \
	    2>/dev/null || true
}

before=0
start_client a
await "actions are acknowledged" more_acked
core=$(pid_of core)
fill
must 1000 POST notes '{"object": "disk", "text": "from the reserve"}'
await_within 240 "actions are refused for lack of space" refused
! ended "$core" || fail "the core has exited"
jq -e '.reply.name == "NO_ROOM"' <<<"$answer" >/dev/null ||
    fail "wrong reply name: $answer"
await "the full disk is reported" has_event log.full
has nodes '.nodes | length == 1' || fail "the node is no longer shown"
at_full=$(acked)

# A core that starts on the full disk shows the node and reports the problem.
kill_everything
await "the API responds again" has health '.reply.number == 1000'
has nodes '.nodes | length == 1' || fail "the node is not shown after a restart"

# Wait until it has noticed the full disk, or there would be no recovery to
# report.
await "the disk is found full again" has cluster/status \
    '.state == null or .members[0].disk_full == "yes"'
rm "$state/ballast"
before=$(acked)
await "actions succeed again" more_acked
await "the event is reported" has_event log.relieved
touch "$work/stop"
wait "$client" || fail "the client was refused: $(cat "$work/a.log")"
cat "$work"/?.acked >"$work/acked"
check_acknowledged "$work/acked"
stop_droverd
ls "$state"/*.damaged* "$state"/cluster/*damaged* 2>/dev/null &&
    fail "a state file was set aside"
echo "$(wc -l <"$work/acked") acts acknowledged, $at_full before it was full"
