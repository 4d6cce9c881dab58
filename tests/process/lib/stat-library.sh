# Functions for the droverstat tests.  Source this file after library.sh.
# stat-writer.c writes a segment with known values and reads commands from a
# FIFO.

stat=$bin/droverstat
segment=$work/core.seg
export DROVER_RUNTIME_DIRECTORY=$work
unset XDG_RUNTIME_DIR || true
export LC_ALL=C.UTF-8

# start_writer: start a writer, which replaces the segment.  Sets $writer to its
# process id.  If $carry is set, the writer keeps the previous segment's events.
start_writer() {
	rm -f "$work/commands"
	mkfifo "$work/commands"
	exec 3<>"$work/commands"
	start writer bash -c 'exec "$0" "$1" ${3:+carry} <"$2" 3<&-' \
	    "$DROVER_BUILD/tests/stat-writer" "$segment" "$work/commands" \
	    "${carry:-}"
	writer=$last
	answers=0
	await "the writer to be ready" grep -q '^ready' "$work/writer.log"
}

answered() {
	[ "$(grep -c '^ok' "$work/writer.log")" -ge "$answers" ]
}

# tell COMMAND: send a command to the writer and wait until it is done.
tell() {
	answers=$((answers + 1))
	echo "$*" >&3
	await "a response to $*" answered
}

# ends STATUS COMMAND...: require that exit status.  Standard output is saved in
# $work/out and standard error in $work/err.
ends() {
	local wanted=$1 status=0
	shift
	"$@" >"$work/out" 2>"$work/err" || status=$?
	[ "$status" -eq "$wanted" ] ||
	    fail "$*: status $status, not $wanted: $(cat "$work/err")"
}

has() {
	grep -q -- "$1" "$work/out" ||
	    fail "no '$1' in: $(cat "$work/out")"
}

# complains PATTERN: require a one-line error message that matches, and no other
# output.
complains() {
	[ "$(wc -l <"$work/err")" -eq 1 ] && [ ! -s "$work/out" ] &&
	    grep -q -- "$1" "$work/err" ||
	    fail "expected one line with '$1': $(cat "$work/err" "$work/out")"
}
