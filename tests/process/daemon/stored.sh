#!/bin/bash
# The state that a release saved in the archive $2 opens whole: as it is,
# without state.db, and from its backup.  See docs/dev/stored-states.md.  The
# keys and secrets in the archives are public, and only for this test.
. "$(dirname "$0")/../lib/library.sh"
if [ "${DROVER_UNSHARED:-}" != yes ]; then
	unshare -rn true 2>/dev/null || skip "cannot create a network namespace"
	rmdir "$work"
	exec env DROVER_UNSHARED=yes unshare -rn bash "$0" "$@"
fi
. "$tests/lib/cluster-library.sh"
. "$tests/lib/router-key-library.sh"
. "$tests/lib/stored-library.sh"
command -v zstd >/dev/null || skip "zstd is not installed"

archive=$2
newest=$(newest_level)
# The file "facts" in the archive sets these.
nodes='' saved_s='' secret='' revoked=''

unpack() {
	rm -rf "$work"/n?/
	tar -x --zstd -f "$archive" -C "$work" "$@"
}

matches() {
	printed compare "$@" >"$work/out" 2>&1
}

# check_state SOURCE...: run the nodes, and compare the output of the sources.
check_state() {
	local node
	for node in $nodes; do
		configure "$node" "$(node_lines_of "$node")"
		run_node "$node"
	done
	for node in $nodes; do
		await "$node to reach the newest level" has "$node" \
		    cluster/status ".state.feature_level == $newest"
		await "$node to see all nodes" has "$node" nodes \
		    'all(.nodes[]; .cpu_busy != null)'
	done
	# The nodes may still be reading their files, or replacing their keys.
	(await "the release's output" matches "$@") ||
	    fail "$(head -n 40 "$work/out")"

	for node in $nodes; do
		await "$node to serve" serves n1 "$node-good" "$secret"
	done
	[ "$(generate n1 n1-good "$revoked")" = 401 ] ||
	    fail "the revoked key is not refused"
	output_has '^7s' ctl n1 config get backend.probe_timeout ||
	    fail "the cluster setting has no effect"
	ctl n1 settings >"$work/out"
	no_match max_retries "$work/out" || fail "an obsolete setting remains"
	[ "$nodes" = n1 ] || check_cluster

	for node in $nodes; do
		kill -TERM "$(pid_of_node "$node")"
	done
	for node in $nodes; do
		await "$node to exit" ended "$(pid_of_node "$node")"
	done
	kill_marked "DROVER_TEST_DIRECTORY=$work"
	no_match diverged "$work"/n?.log || fail "a node has diverged"
	! find "$work"/n?/state -name '*damaged*' -o -name '*.former*' \
	    -o -name 'corrupt-*' | grep . || fail "a node discarded a file"
}

has_own_key() {
	[ "$(key_in "$(pem_of "$1" node)")" != \
	    "$(key_in "$(pem_of "$1" router)")" ]
}

check_cluster() {
	local node
	# Before 0.11.0, the router of a node held the key of its core.
	await "the keys to be replaced" shares_keys n1 '[]'
	for node in $nodes; do
		await "the core of $node to have its own key" \
		    has_own_key "$node"
	done
	: >"$work/acked"
	# shellcheck disable=SC2086 # a list of words
	check_members $nodes
}

unpack
. "$work/facts"
touch "$work/n1-bad.broken"
# Nothing may have expired.
set_clock $((saved_s + 60))
check_state records flight rrd

# The recorder would rebuild a lost RRD file from the flight log.
echo "without state.db and the flight log"
unpack --exclude 'state.db*' --exclude flight
check_state records rrd

if [ -e "$work/backup.db" ]; then
	echo "from the backup"
	rm -r "$work"/n1/state/{state.db*,usage*,cluster}
	tar -x --zstd -f "$archive" -C "$work" --exclude rrd --exclude flight \
	    --exclude 'state.db*' --exclude cluster
	ctl n1 restore "$work/backup.db" --state-directory "$work/n1/state" -y \
	    >"$work/restore.log" 2>&1 || fail "cannot restore the backup"
	check_state records
fi

if [ -e "$work/saved.incident" ]; then
	cd "$work" || exit
	ctl n1 incident report saved.incident >report.log
	for text in backend.crash 'seen the log'; do
		grep -qF "$text" report.log || fail "the report lacks $text"
	done
fi
