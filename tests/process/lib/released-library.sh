# A released version beside this one, after load-library.sh.  It is built out
# of the history, once, unless DROVER_RELEASED names the build directory of a
# release, whose sources are still where they were.

release_commit=3fbd3e9

# Not optimized, to save time; its warnings are not mended any more.
build_release() {
	git -C "$DROVER_SOURCE" cat-file -e "$release_commit^{commit}" \
	    2>/dev/null || skip "the history here lacks commit $release_commit"
	local place=$DROVER_BUILD/released-$release_commit
	released=$place/build
	[ ! -e "$place/built" ] || return 0
	mkdir -p "$place"
	git -C "$DROVER_SOURCE" archive $release_commit | tar -xf - -C "$place"
	{
		cmake -S "$place" -B "$released" -G Ninja -DDROVER_TESTS=OFF \
		    -DCMAKE_BUILD_TYPE=None -DCMAKE_C_FLAGS=-w &&
		    ninja -C "$released" -j "$(nproc)"
	} >"$work/build.log" 2>&1 || fail "$release_commit cannot be built"
	rm "$work/build.log"
	touch "$place/built"
}
if [ -n "${DROVER_RELEASED:-}" ]; then
	released=$(cd "$DROVER_RELEASED" && pwd)
else
	build_release
fi
released_source=$(sed -n 's/^CMAKE_HOME_DIRECTORY:INTERNAL=//p' \
    "$released/CMakeCache.txt")
present=$bin

# old COMMAND..., new COMMAND...: with the programs of that version.
old() {
	local bin=$released/bin
	"$@"
}
new() {
	local bin=$present
	"$@"
}

# Which one each node runs: old or new.
declare -A version

# change NODE VERSION: as drover-deployment(7) says it.
change() {
	stop_node "$1"
	version[$1]=$2
	echo "== from here on the $2 version" >>"$work/$1.log"
	come_back "$1"
}

# come_back NODE: it is started, and has what the others have.
come_back() {
	"${version[$1]}" run_node "$1"
	await 60 "$1 answers" has "$1" policies '.reply.number == 1000'
	await_agreement
}

# state_of NODE: its last entry, and the hash over all up to there.
state_of() {
	python3 - "$work/$1/state/state.db" <<-'END'
	import sqlite3, sys
	print(*sqlite3.connect(f"file:{sys.argv[1]}?mode=ro", uri=True).execute(
	    "SELECT applied_index, hex(chain), hex(audit_hash), hex(sum) "
	    "FROM meta").fetchone())
	END
}
agree() {
	local node
	for node in $nodes; do
		state_of "$node" || return
	done >"$work/digests.log"
	[ "$(uniq "$work/digests.log" | wc -l)" -eq 1 ]
}
await_agreement() {
	await 60 "the members have the same state" agree
}

# succeed VERSION NODE VERB...: by the droverctl of that version; what it said
# is in out.
succeed() {
	"$1" ctl "${@:2}" >"$work/out" 2>"$work/err" ||
	    fail "$1 droverctl at $2, ${version[$2]}: ${*:3}: exit $?:" \
	    "$(cat "$work/out" "$work/err")"
}

# lead NODE: from now on.
leads() {
	local node
	for node in $nodes; do
		[ "$(leader "$node")" = "$1" ] || return
	done
}
one_leads() {
	see_leader n1 && leads "$leading"
}
lead() {
	await 30 "all know who leads" one_leads
	[ "$leading" = "$1" ] || succeed old "$1" cluster transfer "$1"
	await 30 "all know that $1 leads" leads "$1"
}

# shellcheck disable=SC2034 # for cluster-library.sh
routers=yes
nodes='n1 n2 n3'
all=
acts=0

say() {
	local node
	printf '%4d s ' $SECONDS
	for node in $all; do
		printf ' %s' "${version[$node]}"
	done
	echo ": $*"
}

# add_node NODE VERSION [--plain]: with a backend and a model of its own.
add_node() {
	local lines its_port
	its_port=$(free_port)
	mock "b00${1#n}" "$its_port" -m "of-$1"
	lines="backends:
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

# released_cluster: three voters, and who runs this is an admin on each.
released_cluster() {
	local node
	for node in $nodes; do
		add_node "$node" old
	done
	for node in $nodes; do
		await 60 "$node sees three voters" members "$node" voter 3
		succeed old n1 account put "$(id -un)@$node" admin
	done
}

# By way of each member, by both droverctl.
act_everywhere() {
	local node by id drained=n3
	# One that leads would hand that over.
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

# What only an admin may, by way of that node.
administer() {
	succeed old "$1" account put "user$acts" viewer
	succeed old "$1" account token "user$acts" --expires 1h
	succeed old "$1" key put "key$acts"
	succeed old "$1" config set backend.probe_timeout "$((acts + 3000))ms" \
	    -r "another time"
	succeed old "$1" config reload
	succeed old "$1" cluster token
	# The file is checked by droverctl, which must know its version.
	succeed "${version[$1]}" "$1" backup --overwrite "$work/backup.db"
	await_agreement
}

# Each node once, and each member as it is now.
shows_all() {
	has "$1" nodes "(.nodes | length) == $(wc -w <<<"$all") and
	    all(.nodes[]; .cpu_busy != null)" &&
	    has "$1" cluster/status \
	    "all(.members[]; .applied_index >= $2)"
}
show_everywhere() {
	local node index
	succeed old n1 -j note n1 "to be seen"
	index=$(jq .index "$work/out")
	for node in $all; do
		# A plain node of 0.1.0 may miss a quick restart for 30 s.
		await 90 "$node shows the others" shows_all "$node" "$index"
	done
}

# Each router reaches the backend of each node.
serve_everywhere() {
	local node other
	for node in $all; do
		for other in $all; do
			await 60 "the router of $node reaches $other" \
			    answers "$(router_of "$node" | cut -d: -f2)" \
			    -m "of-$other"
		done
	done
}

no_trouble() {
	! grep 'diverged\|killed by signal' "$work"/n?.log ||
	    fail "a node had trouble"
	! find "$work"/n?/state -name '*damaged*' -o -name '*.former*' |
	    grep . || fail "something was set aside"
}
