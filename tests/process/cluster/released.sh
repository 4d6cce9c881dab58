#!/bin/bash
# Upgrade a cluster from the release given as the second argument, one node at a
# time.  It must serve requests at every step, keep all its data, and still work
# with the clients of that release.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/released-library.sh"

# The read-only commands of the released droverctl.
looks=(status nodes 'node n2' devices backends models route queues requests
    transfers processes events holds notes faults predictions accuracy plans
    policy strategies audit cluster 'cluster tokens' config settings accounts
    keys version)
# fields NODE: print "VERB FIELD TYPE" for every field of their responses.
fields() {
	local verb
	for verb in "${looks[@]}"; do
		# shellcheck disable=SC2086
		succeed old "$1" $verb
		# shellcheck disable=SC2086
		succeed old "$1" -j $verb
		printf '"%s"\n%s\n' "$verb" "$(<"$work/out")"
	done >"$work/responses"
	# One jq for all responses; each is preceded by its verb as a string.
	jq -rn 'foreach inputs as $input (null;
	    if $input | type == "string" then $input else . end;
	    . as $verb | $input | paths(. != null) as $path |
	    "\($verb) \($path | map(strings) | join(".")) " +
	    (getpath($path) | type))' "$work/responses" >"$work/fields"
	sort -u "$work/fields"
}

# records NODE: print the records that operators created, one per line.
records() {
	local verb
	for verb in notes holds accounts keys; do
		succeed old "$1" -j $verb
		printf '["%s", %s]\n' $verb "$(<"$work/out")"
	done >"$work/responses"
	# "until" is computed anew for each response.
	jq -cS '.[1][.[0]][] | del(.until, .old_expires)' "$work/responses"
	succeed old "$1" -j audit --limit 1000
	jq -cS . "$work/out"
}

# has_all WHAT BEFORE AFTER: every line of the first file is in the second.
has_all() {
	[ -s "$2" ] || fail "there were no $1"
	no_match -vxFf "$3" "$2" >"$work/missed" ||
	    fail "$1 are missing: $(head -n 20 "$work/missed")"
}

# A disk's latency is null while it is idle, so cause I/O for the next attempt.
has_old_fields() {
	grep -qvxFf "$work/new.fields" "$work/old.fields" || return 0
	sync "$work/new.fields"
	fields n1 >>"$work/new.fields"
	return 1
}

# more_series NODE COUNT FILE: save the node's time series in FILE, and succeed
# if it has at least COUNT samples.
more_series() {
	old ctl "$1" store flush &&
	    "$DROVER_SOURCE/tests/check/rrdrows" \
	    "$work/$1/state/rrd/$1/node.rrd" >"$3" &&
	    [ "$(grep -c ' cpu_busy ' "$3")" -ge "$2" ]
}
steps() {
	"$DROVER_BUILD/tests/flight-steps" "$work/$1/state/flight"
}
# moment NODE TIME: print the state that the flight log holds for that time.
moment() {
	"$bin/droverstat" -d "$work/$1/run" --at "@$2" -t node,member,hold \
	    -j | jq -r '.tables | paths(scalars) as $path |
	    "\($path) \(getpath($path))"'
}

released_cluster n4
level=$(ask n1 cluster/status | jq .state.feature_level)
say "the released version alone"
succeed old n1 hold n4 --for 24h -r "to be kept"
act_everywhere
administer n1
serve_everywhere
then=$EPOCHSECONDS
for node in $all; do
	await "series of $node" more_series "$node" 2 "$work/$node.series"
	steps "$node" >"$work/$node.steps" || true
	old moment "$node" $then >"$work/$node.moment"
done
fields n1 >"$work/old.fields"
records n1 >"$work/old.records"
succeed old n1 image "$work/old.image"
succeed old n1 backup "$work/old.db"

for upgraded in $nodes; do
	has n1 cluster/status ".state.feature_level == $level" ||
	    fail "the feature level rose above that of a voter"
	change "$upgraded" new
	say "$upgraded is upgraded"
	show_everywhere
	serve_everywhere
done
newest=$(newest_level)
await "the feature level rises" has n1 cluster/status \
    ".state.feature_level == $newest"
act_everywhere
administer n1
show_everywhere
serve_everywhere
change n4 new
say "this version alone"
show_everywhere
serve_everywhere

: >"$work/acked"
check_members $nodes
for node in $nodes; do
	records "$node" >"$work/new.records"
	has_all "records at $node" "$work/old.records" "$work/new.records"
done
# The CPU usage of a process is known only after its second measurement.
await "n2 measures its processes" has n1 nodes/n2 'any(.processes[]; .cpu)'
# The release may have seen a direct client, whose row does not outlast a
# restart.  An unfinished request gives this version such a row too.
port=$(ask n1 backends |
    jq -r '.backends[] | select(.node == "n1").url | sub(".*:"; "")')
exec {direct}<>"/dev/tcp/127.0.0.1/$port"
printf 'POST /v1/completions HTTP/1.1\r\nContent-Length: 9\r\n\r\n{' >&"$direct"
await "a direct client" has n1 status '.tables.bypass | any(.clients != "")'
exec {direct}>&-
fields n1 >"$work/new.fields"
# After a timeout, has_all names the missing fields.
(await_within 60 "the fields of the release" has_old_fields) || true
has_all fields "$work/old.fields" "$work/new.fields"
for node in $all; do
	await "series of $node go on" more_series "$node" \
	    $(($(grep -c ' cpu_busy ' "$work/$node.series") + 2)) "$work/series"
	has_all "rows of $node" "$work/$node.series" "$work/series"
	has_all "steps of $node" "$work/$node.steps" <(steps "$node")
	has_all "values of $node" "$work/$node.moment" <(moment "$node" $then)
done
no_trouble

# The release's example must work with the new library, without a rebuild.
cc -o "$work/reader" -I"$released_source/include" \
    "$released_source/examples/nodes.c" -L"$released/shm" -ldrover
LD_LIBRARY_PATH=$DROVER_BUILD/shm "$work/reader" "$work/n1/run" >"$work/out" &&
    [ "$(grep -c '^n[1-4] ' "$work/out")" -eq 4 ] ||
    fail "the release's reader: $(cat "$work/out")"

# The new version must restore a backup that the release made.
for node in $all; do
	stop_node "$node"
done
"$bin/droverd" leave -s "$work/n1/state" >"$work/out" 2>&1 ||
    fail "n1 does not leave: $(cat "$work/out")"
succeed new n1 restore "$work/old.db" --state-directory "$work/n1/state" -y
nodes=n1
come_back n1
records n1 >"$work/new.records"
has_all "restored records" "$work/old.records" "$work/new.records"
"$bin/droverstat" -i "$work/old.image" -t node | finds '^n4 ' ||
    fail "an image that the release saved is unreadable"
