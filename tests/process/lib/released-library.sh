# Clusters that mix the last release ("old") with this tree ("new").  Source
# this file after cluster-library.sh and load-library.sh.
#
# The test's second argument is the commit of the release, which
# helpers/build-release builds or finds in its cache.  DROVER_RELEASED overrides
# it with an existing build directory, whose source tree must still exist.

if [ -n "${DROVER_RELEASED:-}" ]; then
	released=$(cd "$DROVER_RELEASED" && pwd)
else
	[ $# -ge 2 ] || fail "usage: $0 PROGRAM-DIRECTORY RELEASE-COMMIT"
	released=$("$tests/helpers/build-release" "$2" 2>"$work/err") ||
	    case $? in
	    77)	skip "$(cat "$work/err")" ;;
	    *)	fail "$(cat "$work/err")" ;;
	    esac
fi
# shellcheck disable=SC2034 # for the tests
released_source=$(sed -n 's/^CMAKE_HOME_DIRECTORY:INTERNAL=//p' \
    "$released/CMakeCache.txt")
present=$bin

# old COMMAND..., new COMMAND...
# Run a library function with the programs of that version.
old() {
	local bin=$released/bin
	"$@"
}
new() {
	local bin=$present
	"$@"
}

# The version that each node runs: old or new.
declare -A version

# This timeout is long enough that a stalled process does not cause an election.
# A test that runs alone may set it to the default of 1s.
election_timeout=5s

# change NODE VERSION
# Upgrade or downgrade a node, as described in drover-deployment(7).
change() {
	stop_node "$1"
	[ "${version[$1]} $2" != "new old" ] || rm -f "$work/$1"/state/state.db*
	version[$1]=$2
	echo "== restarting with the $2 version" >>"$work/$1.log"
	come_back "$1"
}

# come_back NODE
# Start a node and wait until it has caught up.
come_back() {
	"${version[$1]}" run_node "$1"
	await "$1 answers" has "$1" policies '.reply.number == 1000'
	await_agreement
}

# Succeed if all of $nodes have applied the same entries and have equal hashes.
agree() {
	python3 -S - "$work" $nodes >"$work/digests.log" <<-'END'
	import sqlite3, sys
	states = [sqlite3.connect(
	    f"file:{sys.argv[1]}/{node}/state/state.db?mode=ro", uri=True
	    ).execute("SELECT applied_index, hex(chain), hex(audit_hash), "
	    "hex(sum) FROM meta").fetchone() for node in sys.argv[2:]]
	print(*states, sep="\n")
	sys.exit(None in states or len(set(states)) != 1)
	END
}
await_agreement() {
	await "the members have the same state" agree
}

# succeed VERSION NODE VERB...
# Run the droverctl of that version and fail the test if it fails.  Its output
# is left in $work/out.
succeed() {
	"$1" ctl "${@:2}" >"$work/out" 2>"$work/err" ||
	    fail "$1 droverctl at $2, ${version[$2]}: ${*:3}: exit $?:" \
	    "$(cat "$work/out" "$work/err")"
}

# leads NODE
# Succeed if all of $nodes regard NODE as the leader.
leads() {
	local node
	for node in $nodes; do
		[ "$(leader "$node")" = "$1" ] || return
	done
}
one_leads() {
	see_leader n1 && leads "$leading"
}

# lead NODE
# Make NODE the leader.
lead() {
	await "all nodes agree on the leader" one_leads
	[ "$leading" = "$1" ] || succeed old "$1" cluster transfer "$1"
	await "all know that $1 leads" leads "$1"
}

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
nodes='n1 n2 n3'
all=
acts=0

# say TEXT
# Report progress, with the version of each node.
say() {
	local node
	printf '%4d s ' $SECONDS
	for node in $all; do
		printf ' %s' "${version[$node]}"
	done
	echo ": $*"
}

# add_node NODE VERSION [--plain]
# Add a node with its own mock backend, which serves the model "of-NODE".
add_node() {
	local lines its_port
	its_port=$(free_port)
	mock "b00${1#n}" "$its_port" -m "of-$1"
	lines="  election_timeout: $election_timeout
backends:
  - name: b00${1#n}
    url: http://127.0.0.1:$its_port"
	version[$1]=$2
	if [ "$1" = n1 ]; then
		"$2" found_cluster "$lines"
	else
		seat=${3:-} "$2" join_node "$1" "$lines"
	fi
	all="$all $1"
}

# released_cluster [NODE...]
# Start three voters and the given non-member nodes, all with the old version.
# The current user becomes an admin on each voter.
released_cluster() {
	local node
	for node in $nodes; do
		add_node "$node" old
	done
	for node; do
		add_node "$node" old --plain
	done
	for node in $nodes; do
		await "$node sees three voters" members "$node" voter 3
		succeed old n1 account put "$(id -un)@$node" admin
	done
}

# Run operator commands through each member, with both versions of droverctl.
act_everywhere() {
	local node by id drained=n3
	# Draining the leader would transfer leadership.
	[ "$(leader n1)" != n3 ] || drained=n1
	for node in $nodes; do
		for by in old new; do
			acts=$((acts + 1))
			succeed $by "$node" note "$node" "note $acts"
			succeed $by "$node" -j hold n2 --for 1h -r "a while"
			id=$(index_of "$(cat "$work/out")")
			succeed $by "$node" release "$id"
			succeed $by "$node" drain $drained -r "a moment" \
			    --force $drained
			succeed $by "$node" undrain $drained
		done
	done
	await_agreement
}

# administer NODE
# Run the commands that need the admin role through NODE.
administer() {
	succeed old "$1" account put "user$acts" viewer
	succeed old "$1" account token "user$acts" --expires 1h
	succeed old "$1" key put "key$acts"
	succeed old "$1" config set backend.probe_timeout "$((acts + 3000))ms" \
	    -r "another time"
	succeed old "$1" config reload
	succeed old "$1" cluster token
	# droverctl verifies the backup, so it must know the format.
	succeed "${version[$1]}" "$1" backup --overwrite "$work/backup.db"
	await_agreement
}

# shows_all NODE INDEX
# Succeed if NODE lists every node once, with metrics, and shows that every
# member has applied the log entry INDEX.
shows_all() {
	has "$1" nodes "(.nodes | length) == $(wc -w <<<"$all") and
	    all(.nodes[]; .cpu_busy != null)" &&
	    has "$1" cluster/status \
	    "all(.members[]; .applied_index >= $2)"
}

# Wait until every node has a current view of the cluster.
show_everywhere() {
	local node index
	succeed old n1 -j note n1 "to be seen"
	index=$(jq .index "$work/out")
	for node in $all; do
		await "$node shows the others" shows_all "$node" "$index"
	done
}

# Wait until every router has served a request from the backend of every node.
serve_everywhere() {
	local node other
	for node in $all; do
		for other in $all; do
			await "the router of $node reaches $other" \
			    serves "$node" "of-$other"
		done
	done
}

# serves NODE MODEL
# Succeed if the router of NODE completes one request.  This is the same check
# as answers in load-library.sh, without the cost of starting jq.
serves() {
	local router
	router=$(router_of "$1")
	[[ $("$load_tools/open-load" -c 1 -n 1 -k 1 -T 1 -m "$2" \
	    "${router#*:}") =~ \"answered\":\ *1[^0-9] ]]
}

# Fail if a node diverged, crashed or discarded a damaged file.
no_trouble() {
	no_match 'diverged\|killed by signal' "$work"/n?.log ||
	    fail "a node diverged or crashed"
	! find "$work"/n?/state -name '*damaged*' -o -name '*.former*' |
	    grep . || fail "a node discarded a state file"
}
