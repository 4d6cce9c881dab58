# What the process and terminal tests share; sourced by each of them with
# the directory of the programs in $1.  A test runs in a directory of its
# own, awaits conditions and leaves no process behind.

set -eu
bin=$(cd "$1" && pwd)
tests=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
work=$(mktemp -d)
started=
# In the environment of all that a test starts, and of what that starts.
export DROVER_TEST_DIRECTORY=$work

# Those that nobody waits for: the runner of an Ollama outlives its server,
# and what drover started outlives drover.
end_orphans() {
	local found pid
	for _ in 1 2 3 4 5; do
		# Some end while it reads, which is an error.
		found=$(env -u DROVER_TEST_DIRECTORY grep -lzxF \
		    "DROVER_TEST_DIRECTORY=$work" /proc/[0-9]*/environ \
		    2>/dev/null) || true
		[ -n "$found" ] || return 0
		for pid in $found; do
			pid=${pid#/proc/}
			kill -KILL "${pid%/environ}" 2>/dev/null || true
		done
	done
}

cleanup() {
	status=$? last_command=$BASH_COMMAND
	# set -e and signals end a test without a word.
	[[ $last_command = exit* ]] || [ "$status" -eq 0 ] ||
	    echo "FAIL: status $status of: $last_command" >&2
	for pid in $started; do
		kill -CONT "$pid" 2>/dev/null || true
		kill -KILL "$pid" 2>/dev/null || true
	done
	end_orphans
	wait 2>/dev/null || true
	if type cleanup_test >/dev/null 2>&1; then
		cleanup_test
	fi
	if [ "$status" -ne 0 ] && [ "$status" -ne 77 ]; then
		for file in "$work"/*.log; do
			[ -f "$file" ] && sed "s|^|$(basename "$file"): |" \
			    "$file" >&2
		done
	fi
	rm -rf "$work"
	exit "$status"
}
trap cleanup EXIT
trap 'exit 1' INT HUP
# Its time is over: what it waited for ends as well.  In await() nothing is
# heard, so this is said where timeout(1) would say it.
too_late() {
	[ ! -w "/proc/$PPID/fd/2" ] || exec 2>>"/proc/$PPID/fd/2"
	echo "FAIL: too late, at: $1" >&2
	exit 1
}
trap 'too_late "${what:-$BASH_COMMAND}"' TERM

# With -e jq 1.6 says of nothing at all that it is so.
jq() {
	local word result
	for word; do
		[[ $word = -[a-zA-Z]* && $word = *e* && $word != --* ]] || continue
		result=$(command jq "$@") || return
		[ -n "$result" ] || return 1
		printf '%s\n' "$result"
		return
	done
	command jq "$@"
}

fail() {
	echo "FAIL: $*" >&2
	exit 1
}

# Exit status 77 is SKIP for ctest (SKIP_RETURN_CODE).
skip() {
	echo "SKIP: $*"
	exit 77
}

# start NAME COMMAND...: in the background, output to NAME.log, pid in
# $last.
start() {
	local name=$1
	shift
	# Now, and not by the child: an await would read what the last one said.
	: >"$work/$name.log"
	"$@" >"$work/$name.log" 2>&1 &
	last=$!
	started="$started $last"
}

# Between two looks: three times as long as the last one took, which began at
# that $EPOCHREALTIME, from 0.05 to 0.3 s.  One jq 1.6 takes 70 ms of a
# processor to start, so three tests that only wait would starve what they wait
# for.
pause_since() {
	local ms=$(((${EPOCHREALTIME/[.,]/} - ${1/[.,]/}) * 3 / 1000))
	printf -v ms %03d $((ms < 50 ? 50 : ms > 300 ? 300 : ms))
	sleep "0.$ms"
}

# await SECONDS WHAT COMMAND...: until the command succeeds.
await() {
	local seconds=$1 what=$2 end looked
	shift 2
	end=$((SECONDS + seconds))
	until looked=$EPOCHREALTIME; "$@" >/dev/null 2>&1; do
		[ "$SECONDS" -lt "$end" ] ||
		    fail "not within $seconds s: $what"
		pause_since "$looked"
	done
}

# finds OPTION... PATTERN: grep -q for pipes.  That leaves at the first match,
# and with pipefail the writer that it cuts off makes the answer false.
finds() {
	grep "$@" >/dev/null
}

# output_has PATTERN COMMAND...: the output of the command matches.
output_has() {
	local pattern=$1
	shift
	"$@" 2>&1 | finds -- "$pattern"
}

gone() {
	! kill -0 "$1" 2>/dev/null
}

# take_ports: sets port_base to the first of sixteen ports that no other test
# has meanwhile, below those that the kernel gives away.
take_ports() {
	local place i slot
	place=${TMPDIR:-/tmp}/drover-test-ports.$UID
	mkdir -p "$place"
	for i in $(seq 0 1249); do
		slot=$((($$ + i) % 1250))
		port_base=$((10000 + slot * 16))
		# Those of Ollama and of the router, where nothing says others.
		[ $((11434 / 16)) -ne $((port_base / 16)) ] || continue
		exec {port_lock}>"$place/$slot"
		! flock -n "$port_lock" || return 0
		exec {port_lock}>&-
	done
	fail "all ports for tests are taken, see $place"
}

# free_port: one that no other test has until this one ends, between those of
# take_ports and those that the kernel gives away.
free_port() {
	local place port
	place=${TMPDIR:-/tmp}/drover-test-ports.$UID
	mkdir -p "$place"
	(
		flock 9
		for _ in $(seq 1000); do
			# Not 30000, where an SGLang is looked for.
			port=$((30001 + SRANDOM % 2767))
			[ ! -e "$place/port-$port" ] || continue
			! grep -qs "^[^:]*:[^:]*:$(printf %04X $port) " \
			    /proc/net/tcp /proc/net/tcp6 || continue
			ln -sfn "$work" "$place/port-$port"
			echo $port
			exit
		done
		fail "all ports for tests are taken, see $place"
	) 9>"$place/lock"
}
