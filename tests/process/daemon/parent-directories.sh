#!/bin/bash
# droverd refuses an unusable directory with a one-line explanation.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/parent-library.sh"

# refused STATUS PATTERN COMMAND...: require that status and one matching line.
refused() {
	local status=$1 pattern=$2 got=0
	shift 2
	"$@" >"$work/refused.log" 2>&1 || got=$?
	[ "$got" -eq "$status" ] ||
	    fail "status $got, not $status: $*"
	grep -q -- "$pattern" "$work/refused.log" ||
	    fail "no line with '$pattern'"
	[ "$(wc -l <"$work/refused.log")" -eq 1 ] ||
	    fail 'the error is not one line'
}

try() {
	timeout 10 "$bin/droverd" --libexec-directory "$libexec" "$@"
}

# A second droverd cannot use either directory, even through a symbolic link.
start_droverd
await 'the first droverd' all_up
refused 75 "another droverd (process $droverd) is already using $run" \
    try -r "$run" -s "$work/other"
refused 75 "process $droverd) is already using $work/state" \
    try -r "$work/run2" -s "$work/state"
ln -s run "$work/alias"
refused 75 "process $droverd" try -r "$work/alias" -s "$work/other"
kill -0 "$droverd" || fail 'the first did not survive the second'
stop_parent

mkdir -m 0777 "$work/open"
chmod 0777 "$work/open"
refused 73 'is writable by other users' try -r "$work/open" -s "$work/s"
touch "$work/file"
refused 73 'is not a directory' try -r "$work/file" -s "$work/s"

as_nobody() {
	setpriv --reuid 65534 --regid 65534 --clear-groups "$@"
}

mkdir -m 0700 "$work/closed"
if have_root; then
	# Put the programs where the user nobody can run them.
	cp "$bin/droverd" "$work"
	chmod 0755 "$work" "$libexec" "$work/droverd"
	refused 73 "cannot create directory $work/closed/run: Perm" \
	    as_nobody "$work/droverd" -r "$work/closed/run" -s "$work/s"
	refused 73 'belongs to uid 0, not to uid 65534' \
	    as_nobody "$work/droverd" -r "$libexec" -s "$work/s"

	mkdir "$work/full"
	if mount -t tmpfs -o size=64k,mode=0700 drover-test "$work/full"
	then
		cleanup_test() { umount "$work/full"; }
		dd if=/dev/zero of="$work/full/ballast" 2>/dev/null || true
		refused 73 'No space left on device' \
		    try -r "$work/full" -s "$work/s"

		# Without space for the segment, the core reports the error and
		# droverd keeps running.  The segment appears once there is
		# space.
		mount -o remount,size=128k "$work/full"
		start real "$bin/droverd" -v -r "$work/full" -s "$work/s"
		await 'the error message' grep -q \
		    'core: exit 73: .*No space left' "$work/real.log"
		kill -0 "$last" || fail 'droverd exited'
		mount -o remount,size=64m "$work/full"
		kill -HUP "$last"
		await 'the segment' "$bin/droverstat" -1 -d "$work/full"
		kill -TERM "$last"
		wait "$last" || fail "droverd exited with status $?"
	else
		echo 'not tried: a full file system (no mount here)'
	fi
else
	chmod 0500 "$work/closed"
	refused 73 "cannot create directory $work/closed/run: Perm" \
	    try -r "$work/closed/run" -s "$work/s"
	echo 'not tried: a full file system (needs root)'
fi
