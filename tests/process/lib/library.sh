# Common functions for the process and terminal tests.  Each test sources this
# file with the program directory in $1.  A test runs in its own directory,
# waits for conditions instead of sleeping, and leaves no process behind.

set -eu
bin=$(cd "$1" && pwd)
tests=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# ctest sets these, but the documents also run scripts by hand.
export DROVER_SOURCE=${DROVER_SOURCE:-${tests%/tests/process}}
export DROVER_BUILD=${DROVER_BUILD:-${bin%/bin}}
work=$(mktemp -d)
started=
# This variable marks every process that descends from the test.
export DROVER_TEST_DIRECTORY=$work
# Other programs on this machine must not raise node.mem.
export DROVER_TEST_MEMORY_PRESSURE=$tests/helpers/no-pressure
. "$tests/lib/barrier-library.sh"
. "$tests/lib/crash-library.sh"
. "$tests/lib/mock-library.sh"

# kill_marked NAME=VALUE: kill every process with that in its environment.  This
# finds those that are not our children: an Ollama's runner outlives its server,
# and a server that drover started outlives drover.
kill_marked() {
	local found signal
	for _ in 1 2 3 4 5; do
		# grep fails if a process exits during the scan.
		found=$(env -u DROVER_TEST_DIRECTORY grep -lzxF "$1" \
		    /proc/[0-9]*/environ 2>/dev/null) || true
		[ -n "$found" ] || return 0
		found=${found//[!0-9$'\n']/}
		# Stop them all first, so that droverd cannot report the death
		# of a child as a crash.
		for signal in STOP KILL; do
			# shellcheck disable=SC2086 # a list of words
			kill -"$signal" $found 2>/dev/null || true
		done
	done
}

# droverd restarts a process that a sanitizer has stopped, so a test could still
# pass.  Collect the reports in files, and fail if there are any.
if [ -n "${DROVER_SANITIZE:-}" ]; then
	export ASAN_OPTIONS=${ASAN_OPTIONS:-}:log_path=$work/sanitizer
	export TSAN_OPTIONS=${TSAN_OPTIONS:-}:log_path=$work/sanitizer
fi
sanitizer_reported() {
	local reports
	# GCC's UBSan ignores log_path when ASan is linked too.
	reports=$(grep -sh 'runtime error: ' "$work"/*.log || true
	    grep -slE '(ERROR|WARNING): [A-Za-z]+Sanitizer' "$work"/sanitizer.* |
	    xargs -r cat) || true
	[ -n "$reports" ] || return 1
	printf 'FAIL: a sanitizer found an error\n%s\n' "$reports" >&2
}

# The router survives a system call or a file access that its confinement
# denies, so a test could still pass.  A test that provokes one sets
# calls_expected to an extended regular expression for the message.
collect_unexpected_calls() {
	grep -ashE 'refused unexpected (system call|access)' "$@" \
	    >>"$work/unexpected-calls" || true
}
unexpected_call_logged() {
	collect_unexpected_calls "$work"/*.log "$work/replaced-logs"
	[ -s "$work/unexpected-calls" ] &&
	    sort -u "$work/unexpected-calls" | sed 's/^/FAIL: /' |
	    grep -avE "${calls_expected:-^$}" >&2
}

# print_log FILE: print a log with its name before each line.  Ollama's progress
# bars in create.log are omitted, but not an error message that follows them.
print_log() {
	LC_ALL=C awk -v name="${1##*/}" '
	    name == "create.log" && /\033\[/ {
		sub(/.*\033\[[?0-9]*[A-Za-z]/, "")
		if ($0 == "")
			next
	    }
	    { print name ": " $0 }' "$1"
}

# A background job that is killed as it starts still has the test's EXIT trap.
test_shell=$BASHPID
is_test_shell() {
	[ "$BASHPID" = "$test_shell" ]
}

cleanup() {
	status=$? last_command=$BASH_COMMAND
	is_test_shell || return 0
	# After Ctrl-C nobody reads the output, and a second signal may follow.
	set +e
	trap '' PIPE TERM
	# set -e and signals would terminate the test without a message.
	[[ $last_command = exit* ]] || [ "$status" -eq 0 ] ||
	    echo "FAIL: status $status of: $last_command" >&2
	collect_crashes "$work"/*.log "$work/replaced-logs"
	collect_job_crashes "$work"/*.log "$work/replaced-logs"
	# The id of a process that has exited may belong to another test by now.
	# The shell's "Killed" messages would look like the cause of a failure.
	{
		for pid in $(jobs -rp; jobs -sp); do
			[[ "$started " != *" $pid "* ]] || kill -KILL "$pid"
		done
		kill_marked "DROVER_TEST_DIRECTORY=$work"
		wait
	} 2>/dev/null
	if type cleanup_test >/dev/null 2>&1; then
		cleanup_test
	fi
	if [ -n "${DROVER_SANITIZE:-}" ] && sanitizer_reported; then
		status=1
	fi
	if unexpected_call_logged; then
		status=1
	fi
	if undeclared_crash_collected; then
		status=1
	fi
	if [ "$status" -ne 0 ] && [ "$status" -ne 77 ]; then
		for file in "$work"/*.log; do
			[ -f "$file" ] && print_log "$file" >&2
		done
	fi
	rm -rf "$work"
	exit "$status"
}
trap cleanup EXIT
trap 'exit 1' INT HUP
# Handle the test's timeout.  await() discards stderr, so write the message to
# the stderr of timeout(1).
too_late() {
	[ ! -w "/proc/$PPID/fd/2" ] || exec 2>>"/proc/$PPID/fd/2"
	echo "FAIL: too late, at: $1" >&2
	exit 1
}
trap 'too_late "${what:-$BASH_COMMAND}"' TERM

# Tests poll with "jq -e" and "jq -r".  Those calls use gojq, which starts ten
# times faster than jq 1.6.  Other calls do not, because gojq sorts the keys of
# objects.  With -e, an empty input or output is false, and has the status 1.
fast_jq=$(type -P gojq || echo jq)
jq() {
	local word result flags=
	for word; do
		[[ ! $word =~ ^-[a-zA-Z]+$ ]] || flags+=$word
	done
	case $flags in
	*e*)	result=$(exec "$fast_jq" "$@") ||
		    return $(($? == 4 ? 1 : $?))
		[ -n "$result" ] || return 1
		printf '%s\n' "$result" ;;
	*r*)	command "$fast_jq" "$@" ;;
	*)	command jq "$@" ;;
	esac
}

# api_request SOCKET SECONDS METHOD PATH [JSON]: print the response of the
# management API.  It is much cheaper than curl.
api_client=$bin/../tests/api-request
api_request() {
	"$api_client" "$@"
}

# find_faketime: set $preload to libfaketime, or skip the test.
find_faketime() {
	for preload in /usr/lib/{*/,}faketime/libfaketime.so.1; do
		[ ! -e "$preload" ] || break
	done
	[ -e "$preload" ] || skip "libfaketime is not installed"
	# Its workaround for monotonic clocks makes pthread_cond_timedwait()
	# return at once, and a thread that waits in it then uses a whole core.
	export FAKETIME_FORCE_MONOTONIC_FIX=0
}

# time_scale FACTOR: divide the policy timers of the programs that start from
# now on; see lib/time_scale.h.
time_scale() {
	export DROVER_TEST_TIME_SCALE=$1
}

fail() {
	local message=$*
	# The summary of a run shows only the marked lines.
	echo "FAIL: ${message//$'\n'/$'\n'FAIL: }" >&2
	exit 1
}

# skip REASON: a tool or a permission is missing.  This fails tests/run --all.
skip() {
	echo "SKIP: $*"
	exit 77
}

# have PROGRAM, have_root: the condition for a part of a test.  If it is false,
# the part is reported as skipped.
have() {
	command -v "$1" >/dev/null || ! echo "SKIP: a part needs $1"
}
have_root() {
	[ "$(id -u)" -eq 0 ] || ! echo "SKIP: a part needs root"
}

# not_applicable REASON: the test has no meaning on this hardware.
not_applicable() {
	echo "NOT RUN: $*"
	exit 77
}

# start NAME COMMAND...: run a command in the background.  Its output goes to
# NAME.log and its process id to $last.
start() {
	local name=$1
	shift
	[ ! -s "$work/$name.log" ] ||
	    cat "$work/$name.log" >>"$work/replaced-logs"
	# Truncate the log now, or an await could match the previous run's
	# output.
	: >"$work/$name.log"
	"$@" >"$work/$name.log" 2>&1 &
	last=$!
	started="$started $last"
}

# pause_since CHECK WAIT: pause between two checks.  The arguments are the values
# of $EPOCHREALTIME when the last check and the whole wait started.  Polling must
# leave the CPU to the programs that it waits for, so the pause is ten times as
# long as the check, within 0.05 to 0.3 s.  In a long wait, it grows to 0.5 s.
pause_since() {
	local now=${EPOCHREALTIME/[.,]/} ms grown
	ms=$(((now - ${1/[.,]/}) / 100))
	ms=$((ms < 50 ? 50 : ms > 300 ? 300 : ms))
	grown=$(((now - ${2/[.,]/}) / 5000))
	printf -v ms %03d $((grown > 500 ? 500 : grown > ms ? grown : ms))
	sleep "0.$ms"
}

# await WHAT COMMAND...: retry the command until it succeeds.  After a time that
# only a hang would reach, fail the test with the description WHAT.
await_limit=60
await() {
	[[ $1 = *[!0-9]* ]] ||
	    fail "await takes no limit: remove \"$1\", or use await_within"
	await_within $await_limit "$@"
}

# await_within SECONDS WHAT COMMAND...: like await, with a limit that is either
# a deadline that the test checks, or the time that something slow may need.
await_within() {
	local seconds=$1 what=$2 end looked first_look=$EPOCHREALTIME
	shift 2
	end=$((SECONDS + seconds))
	until looked=$EPOCHREALTIME; "$@" >/dev/null 2>&1; do
		[ "$SECONDS" -lt "$end" ] ||
		    fail "timed out after $seconds s waiting for: $what"
		pause_since "$looked" "$first_look"
	done
}

# finds OPTION... PATTERN: a replacement for grep -q in pipelines.  grep -q
# exits at the first match, and with pipefail the writer's SIGPIPE would fail
# the pipeline.
finds() {
	grep "$@" >/dev/null
}

# output_has PATTERN COMMAND...: the output of the command matches.
output_has() {
	local pattern=$1
	shift
	"$@" 2>&1 | finds -- "$pattern"
}

# output_lacks [-E] PATTERN COMMAND...: the command succeeds, and its output
# does not match.  Matching lines are printed.  A negated output_has or pipeline
# would also hold if the command could not run.
output_lacks() {
	local output status=0 syntax=-G
	[ "$1" != -E ] || { syntax=-E; shift; }
	output=$("${@:2}" 2>&1) || {
		echo "FAIL: $2 exited with status $?: $output" >&2
		return 1
	}
	grep $syntax -- "$1" <<<"$output" || status=$?
	[ $status -eq 1 ]
}

# no_match OPTION... PATTERN FILE...: grep can search the files, and finds
# nothing.  A negated grep would also hold after an error, such as a missing
# file.  A recursive search is repeated, because a file may vanish during it.
no_match() {
	local status
	for _ in 1 2 3; do
		grep "$@" && return 1
		status=$?
		[ $status -ne 1 ] || return 0
		[[ $1 = -*r* ]] || break
	done
	echo "FAIL: status $status of: grep $*" >&2
	return $status
}

gone() {
	! kill -0 "$1" 2>/dev/null
}

# ended PID: succeed if the process is gone or a zombie.  It looks like a zombie
# once its first thread has exited, but holds its locks until the last one has.
ended() {
	local status
	status=$(cat "/proc/$1/status" 2>/dev/null) || return 0
	[[ $status = *$'State:\tZ'*$'Threads:\t1\n'* ]]
}

# take_ports: reserve 16 consecutive ports below the ephemeral range for this
# test, and set port_base to the first.
take_ports() {
	local place i slot first=$((SRANDOM % 1250))
	place=${TMPDIR:-/tmp}/drover-test-ports.$UID
	mkdir -p "$place"
	for i in $(seq 0 1249); do
		slot=$(((first + i) % 1250))
		port_base=$((10000 + slot * 16))
		# Skip the default ports of Ollama and the router.
		[ $((11434 / 16)) -ne $((port_base / 16)) ] || continue
		exec {port_lock}>"$place/$slot"
		! flock -n "$port_lock" || return 0
		exec {port_lock}>&-
	done
	fail "all test ports are in use; see $place"
}

# free_port: reserve one port until this test exits, and print it.  It lies
# between the range of take_ports and the ephemeral range.
free_port() {
	local place port
	place=${TMPDIR:-/tmp}/drover-test-ports.$UID
	mkdir -p "$place"
	(
		flock 9
		for _ in $(seq 1000); do
			# Skip 30000, which backend discovery probes for SGLang.
			port=$((30001 + SRANDOM % 2767))
			[ ! -e "$place/port-$port" ] || continue
			! grep -qs "^[^:]*:[^:]*:$(printf %04X $port) " \
			    /proc/net/tcp /proc/net/tcp6 || continue
			ln -sfn "$work" "$place/port-$port"
			echo $port
			exit
		done
		fail "all test ports are in use; see $place"
	) 9>"$place/lock"
}
