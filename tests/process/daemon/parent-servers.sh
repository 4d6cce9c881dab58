#!/bin/bash
# Model servers outlive droverd whatever their environment is, and so does one
# that a restart hook has started.  The leftovers of other hooks do not.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/parent-library.sh"

mv "$libexec/drover-gpu" "$work"
cat >"$libexec/drover-gpu" <<END
#!/bin/sh
leave() {
	name=\$1
	shift
	setsid env "\$@" sleep 600 3>&- &
	echo \$! >$run/\$name.pid
}
leave marked DROVER_BACKEND=a
leave empty -i
leave cleared -i HOME=/
leave restarted -i DROVER_OP=backend.restart
leave hook -i DROVER_OP=disk.clean
leave helper
setsid sh -c 'env -i DROVER_OP=backend.restart sleep 600 &
    echo \$! >$run/unfinished.pid; wait' 3>&- &
exec $work/drover-gpu "\$@"
END
chmod +x "$libexec/drover-gpu"

start_droverd
await 'the processes to be up' all_up
await 'the unfinished hook' test -s "$run/unfinished.pid"
for name in marked empty cleared restarted hook helper unfinished; do
	await "$name to start" grep -qx sleep "/proc/$(pid_of $name)/comm"
done
stop_parent
for name in marked empty cleared restarted; do
	! ended "$(pid_of $name)" || fail "the server \"$name\" was killed"
	kill "$(pid_of $name)"
done
for name in hook helper unfinished; do
	await "the leftover \"$name\" to exit" ended "$(pid_of $name)"
done
