#!/bin/bash
# The test library fails a test in which one of drover's processes has crashed,
# unless the test has declared that crash.  Each case is a test of its own,
# which runs a real droverd and would pass if crashes went unnoticed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
ulimit -c 0

# crash SIGNAL PROCESS: signal a child of droverd, and wait for its successor.
crash() {
	local old
	old=$(pgrep -P "$(pid_of_node n1)" -x "drover-$2")
	kill "-$1" "$old"
	await "a new $2" has n1 processes "any(.processes[];
	    .name == \"$2\" and .state == \"up\" and .pid != $old)"
}

case_aborted() {
	crash ABRT core
	crash ABRT recorder
}
case_killed() {
	crash KILL core
}
case_declared() {
	allow_crash KILL core recorder
	crash KILL core
	crash KILL recorder
}
case_other_signal() {
	allow_crash KILL core
	crash ABRT core
}
case_other_process() {
	allow_crash KILL core
	crash KILL recorder
}
case_replaced_log() {
	crash ABRT recorder
	stop_node n1
	start n1 true
}
# A stopped process receives the signal when droverd resumes it to stop it.
case_shutdown() {
	local recorder
	recorder=$(pgrep -P "$(pid_of_node n1)" -x drover-recorder)
	kill -STOP "$recorder"
	await 'the recorder to stop' grep -q '^State:.T' "/proc/$recorder/status"
	kill -ABRT "$recorder"
	stop_node n1
}
case_parent() {
	kill -ABRT "$(pid_of_node n1)"
	wait "$(pid_of_node n1)" || true
}
case_power_cut() {
	kill_node n1
}
case_other_program() {
	start other sh -c 'kill -ABRT $$'
	wait "$last" || true
}

if [ $# -eq 2 ]; then
	configure n1
	run_node n1
	await 'the processes' has n1 processes '[.processes[] |
	    select(.state == "up").name] | contains(["core", "recorder"])'
	"case_$2"
	echo 'the case is complete'
	exit 0
fi

# check CASE [PROCESS SIGNAL]...: the case reports exactly these crashes.
check() {
	local status=0 reported
	local line='^FAIL: undeclared crash of ([a-z]+) \(([A-Z]+)\): .*'
	bash "$0" "$bin" "$1" >"$work/$1.out" 2>&1 || status=$?
	reported=$(sed -nE "s/$line/\1 \2/p" "$work/$1.out" | xargs)
	grep -qx 'the case is complete' "$work/$1.out" &&
	    [ "$reported" = "${*:2}" ] && [ $status -eq $(($# > 1)) ] ||
	    fail "$1: status $status, crashes \"$reported\": $(<"$work/$1.out")"
}

check aborted core ABRT recorder ABRT
check killed core KILL
check declared
check other_signal core ABRT
check other_process recorder KILL
check replaced_log recorder ABRT
check shutdown recorder ABRT
check parent droverd ABRT
check power_cut
check other_program
