#!/bin/bash
# In service mode, droverd stays root and its children run as another user.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/parent-library.sh"
allow_crash KILL core

[ "$(id -u)" -eq 0 ] || skip 'service mode needs root'
user=nobody
uid=$(id -u $user 2>/dev/null) || skip "the user $user does not exist"
gid=$(id -g $user)

# Put the programs where that user can run them.
chmod 0755 "$work" "$libexec"
cp "$bin/drover-gpu" "$libexec/drover-gpu"
cp "$DROVER_BUILD/tests/libfake-nvml-new.so" "$work/fake.so"
chmod 0755 "$libexec"/* "$work/fake.so"
printf 'collect:\n  nvml_library: %s\n  kernel_log: /dev/null\n' \
    "$work/fake.so" >"$work/gpu.conf"
chmod 0644 "$work/gpu.conf"

got=0
"$bin/droverd" --service --user drover-no-such-user -r "$run" \
    -s "$work/state" 2>"$work/nouser.log" || got=$?
[ "$got" -eq 67 ] || fail "status $got without the user"
grep -q 'no such user' "$work/nouser.log" || fail 'the log has no such message'

got=0
"$bin/droverd" --service --user $user --router-user drover-no-such-user \
    -r "$run" -s "$work/state" 2>"$work/nouser.log" || got=$?
[ "$got" -eq 67 ] || fail "status $got without the router's user"

start_droverd --service --user $user -f "$work/gpu.conf"
await 'the processes to be up' all_up
id -u drover-router >/dev/null 2>&1 ||
    logged 'the router runs as user nobody: user drover-router does not' ||
    fail 'the missing router user is not logged'
core=$(pid_of core)
gpu=$(pgrep -P "$droverd" -x drover-gpu)

# status_has PID FIELD VALUE
status_has() {
	grep -Eq "^$2:[[:space:]]+$3\$" "/proc/$1/status" ||
	    fail "$(grep "^$2:" "/proc/$1/status") of $(cat "/proc/$1/comm")"
}

status_has "$droverd" Uid '0[[:space:]]0[[:space:]]0[[:space:]]0'
for pid in "$core" "$gpu"; do
	status_has "$pid" Uid "$uid.$uid.$uid.$uid"
	status_has "$pid" Gid "$gid.$gid.$gid.$gid"
	status_has "$pid" NoNewPrivs 1
	status_has "$pid" CapEff 0+
	status_has "$pid" CapPrm 0+
	for group in $(sed -n 's/^Groups://p' "/proc/$pid/status"); do
		id -G $user | tr ' ' '\n' | grep -qx "$group" ||
		    fail "$user is not in the group $group"
	done
done

# A child has only the standard descriptors, the socket to the parent and its
# own.  The stand-in core has one signalfd, and briefly opens its log file.
has_no_others() {
	(cd "/proc/$core/fd" && echo *) >"$work/descriptors.log"
	[ "$(<"$work/descriptors.log")" = '0 1 2 3 4' ]
}
await 'no other descriptors' has_no_others

# The service user can write to the directories, and its group can read them.
for directory in "$run" "$work/state"; do
	[ "$(stat -c '%u %g %a' "$directory")" = "$uid $gid 750" ] ||
	    fail "$directory: $(stat -c '%u %g %a' "$directory")"
done
[ "$(stat -c '%u %g %a' "$run/gpu.seg")" = "$uid $gid 640" ] ||
    fail "wrong owner or mode of gpu.seg: $(stat -c '%u %g %a' "$run/gpu.seg")"

# A restarted child has the same user, and all children exit with the parent.
kill -KILL "$core"
await 'the core to restart' runs_anew core "$core"
core=$(pid_of core)
status_has "$core" Uid "$uid.$uid.$uid.$uid"
kill -KILL "$droverd"
await 'the core to exit with its parent' ended "$core"
await 'gpu to exit with its parent' ended "$gpu"

# The directories can be reused at the next start.
rm -f "$run"/core.heard
start_droverd --service --user $user -f "$work/gpu.conf"
await 'the next service' all_up
stop_parent

# A directory that belongs to root is not handed over to the service user.
mkdir -m 0755 "$work/roots"
got=0
"$bin/droverd" --service --user $user -r "$work/roots" -s "$work/state" \
    2>"$work/roots.log" || got=$?
[ "$got" -eq 73 ] || fail "status $got on a directory owned by root"
[ "$(stat -c %u "$work/roots")" -eq 0 ] ||
    fail 'the directory changed its owner'

# The real core also runs as that user, and its segment is group-readable.
cp "$bin/drover-core" "$libexec/drover-core"
chmod 0755 "$libexec/drover-core"
real=$work/real
start real "$bin/droverd" -v --service --user $user -r "$real" \
    -s "$work/real-state" --libexec-directory "$libexec"
await 'the core' "$bin/droverstat" -1 -d "$real"
[ "$(stat -c '%u %g %a' "$real/core.seg")" = "$uid $gid 640" ] ||
    fail \
    "wrong owner or mode of core.seg: $(stat -c '%u %g %a' "$real/core.seg")"
core=$(pgrep -P "$last" -x drover-core)
status_has "$core" Uid "$uid.$uid.$uid.$uid"
await 'the parent in the segment' output_has "^parent .*up .* $last " \
    "$bin/droverstat" -1 -d "$real" -t process
await 'the core in the segment' output_has "^core .*up .* $core " \
    "$bin/droverstat" -1 -d "$real" -t process
kill -TERM "$last"
wait "$last" || fail "the service exited with status $?"
