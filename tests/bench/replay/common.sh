# Definitions for the scripts in this directory, which source this file.
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
export DROVER_SOURCE=${here%/tests/bench/replay}
export DROVER_BUILD=${DROVER_BUILD:-$DROVER_SOURCE/build/test}
PATH=$PATH:/usr/sbin:$DROVER_BUILD/bin
# The first proxy of a run listens on this port, and its servers on the next.
first_port=10000

# This command prefix gives a run its own network namespace.  Runs can then use
# the same ports, and no program can reach another host.
isolate=(unshare --net)
[ "$(id -u)" -eq 0 ] || isolate+=(--map-current-user --keep-caps)
isolate+=(sh -c 'ip link set lo up && exec "$@"' -)

# require PROGRAM...: skip the benchmark unless it can run.
require() {
	local program
	for program; do
		command -v "$program" >/dev/null ||
		    { echo "SKIP: cannot find $program"; exit 77; }
	done
	"${isolate[@]}" true 2>/dev/null ||
	    { echo "SKIP: cannot create a network namespace"; exit 77; }
}

# use_test_library: get start, await and $work, which is removed on exit.  It is
# kept in memory, so that no proxy waits for a disk.
use_test_library() {
	set -- "$(dirname "$(command -v droverd)")"
	TMPDIR=/dev/shm . "$DROVER_SOURCE/tests/process/lib/library.sh"
	# An interrupted run is not a failure whose logs need to be shown.
	trap 'rm -f "$work"/*.log; exit 1' HUP INT
}
