# Functions for the tests of the droverd parent process.  Source this file after
# library.sh.  The children are replaced by helpers/stand-in.c, and the runtime
# directory is $work/run.

run=$work/run
libexec=$work/libexec
mkdir "$libexec"
for name in core router effector recorder gpu; do
	cp "$DROVER_BUILD/tests/programs/stand-in" "$libexec/drover-$name"
done

# Ignore the caller's configuration, directories and service manager.
unset XDG_RUNTIME_DIR DROVER_RUNTIME_DIRECTORY XDG_CONFIG_HOME \
    XDG_STATE_HOME NOTIFY_SOCKET WATCHDOG_USEC WATCHDOG_PID JOURNAL_STREAM
export HOME="$work"

start_droverd() {
	start droverd "$bin/droverd" -v -r "$run" -s "$work/state" \
	    --libexec-directory "$libexec" "$@"
	droverd=$last
}

# does NAME WORD...: set the behaviour of the stand-in for child NAME.
does() {
	local name=$1
	shift
	[ -d "$run" ] || mkdir -m 0700 "$run"
	echo "$*" >"$run/$name.do"
}

# heard PATTERN, logged PATTERN: search the core's notifications or droverd's
# log.
heard() {
	grep -q -- "$1" "$run/core.heard"
}

logged() {
	grep -q -- "$1" "$work/droverd.log"
}

heard_times() {
	[ "$(grep -c -- "$2" "$run/core.heard")" -ge "$1" ]
}

pid_of() {
	cat "$run/$1.pid" 2>/dev/null
}

# runs_anew NAME PID: succeed if NAME is running with an id other than PID.
runs_anew() {
	local pid
	pid=$(pid_of "$1")
	[ -n "$pid" ] && [ "$pid" != "$2" ] && kill -0 "$pid"
}

all_up() {
	heard 'told core state 2' && heard 'told gpu state 2'
}

# Send SIGTERM to droverd and require a clean exit.  droverd exits with status
# 1 if a child outlives the shutdown deadline, so status 0 also shows that all
# children stopped in time.
stop_parent() {
	kill -TERM "$droverd"
	await 'droverd to exit' ended "$droverd"
	wait "$droverd" || fail "droverd exited with status $?"
}
