# Crash detection.  library.sh sources this file.
#
# droverd and systemd restart a process that has crashed, so a test could still
# pass.  cleanup() therefore fails a test after any crash that it has not
# declared.  Logs are read before cleanup() kills anything.

# allow_crash SIGNAL PROCESS...: declare that the test makes these processes die
# of that signal, such as KILL.  The signal HANG stands for a missed heartbeat or
# shutdown deadline.  A process has the name that it uses in the log, such as
# core or droverd.
allow_crash() {
	local process
	for process in "${@:2}"; do
		echo "$process $1"
	done >>"$work/allowed-crashes"
}

# collect_crashes FILE...: note the crashes that these logs report.  Each line
# of $work/crashes has the process, the signal and the evidence.
collect_crashes() {
	local parent='droverd(\[[0-9]+\])?: (warning: )?([a-z]+): '
	local helper='(the |drover-)(exporter|rrd) was killed by signal'
	local unit='(droverd|drover-intercept|drover-capture)(@[^ ]*)?'
	unit+='\.service: Main process'
	local signal='code=(killed|dumped), status=[0-9]+\/([A-Z]+)'
	local assertion='[^ ]+:[0-9]+: .*Assertion .* failed'
	LC_ALL=C grep -ashE 'by signal|hung: |Main process|Assertion' "$@" |
	    LC_ALL=C sed -nE "
	    s/.*${parent}killed by signal [0-9]+ \(SIG([^)]+)\).*/\3 \4 &/p; t
	    s/.*${parent}hung: (no heartbeat|did not exit).*/\3 HANG &/p; t
	    s/.*$helper (4|6|7|8|11)\b.*/\2 \3 &/p; t
	    s/.*$unit exited, $signal.*/\1 \4 &/p; t
	    s/^(.* )?(drover[a-z-]*): $assertion.*/\2 ABRT &/p
	    " >>"$work/crashes" || true
}

# collect_job_crashes LOG...: note the crashes of the test's own children, which
# no supervisor reports.  A job is drover's if it has written to one of the logs
# in drover's format.  SIGKILL is ignored, because tests cut the power with it.
collect_job_crashes() {
	local pid signal name
	for pid in $started; do
		gone "$pid" || continue
		wait "$pid" 2>/dev/null && continue
		signal=$?
		[ $signal -gt 128 ] || continue
		signal=$(kill -l $signal 2>/dev/null)
		[[ $signal =~ ^(ABRT|BUS|FPE|ILL|SEGV|SYS|TRAP)$ ]] || continue
		name=$(grep -ashoP "^[0-9T:.+-]+ \K[a-z]+(?=\[$pid\]: )" "$@" |
		    head -n 1)
		[ -z "$name" ] || echo "$name $signal process $pid of the test"
	done >>"$work/crashes"
}

# undeclared_crash_collected: print the undeclared crashes, and succeed if there
# are any.  A process that is asked to stop or to reload just after its start
# dies of that signal, because it has no handler yet.  That is not a crash.
undeclared_crash_collected() {
	local process signal evidence status=1
	while read -r process signal evidence; do
		process=${process#drover-}
		[[ ! $signal =~ ^[0-9]+$ ]] || signal=$(kill -l "$signal")
		[[ ! $signal =~ ^(HUP|INT|TERM)$ ]] || continue
		! grep -qsxF "$process $signal" "$work/allowed-crashes" ||
		    continue
		echo "FAIL: undeclared crash of $process ($signal):" \
		    "$evidence" >&2
		status=0
	done < <(sort -u "$work/crashes")
	return $status
}
