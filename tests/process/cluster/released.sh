#!/bin/bash
# A cluster of the released version is upgraded node by node: it serves at each
# mix, has all that it had in the end, and the programs of then still ask it.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/released-library.sh"

# Of the released droverctl, all that only look.
looks=(status nodes 'node n2' devices backends models route queues requests
    transfers processes events holds notes faults predictions accuracy plans
    policy arms audit cluster 'cluster tokens' config settings accounts keys
    version)
# fields NODE: "VERB FIELD TYPE" of all that they are answered.
fields() {
	local verb
	for verb in "${looks[@]}"; do
		# shellcheck disable=SC2086
		succeed old "$1" $verb
		# shellcheck disable=SC2086
		succeed old "$1" -j $verb
		jq -r --arg verb "$verb" 'paths(. != null) as $path |
		    "\($verb) \($path | map(strings) | join(".")) " +
		    (getpath($path) | type)' "$work/out"
	done >"$work/fields"
	sort -u "$work/fields"
}

# What people have put in, a line each.
records() {
	local verb
	for verb in notes holds accounts keys; do
		succeed old "$1" -j $verb
		# That is reckoned from the time that is left, for each answer.
		jq -cS ".${verb}[] | del(.until)" "$work/out"
	done
	succeed old "$1" -j audit --limit 1000
	jq -cS . "$work/out"
}

# has_all WHAT BEFORE AFTER: no line of the first file is missed in the second.
has_all() {
	[ -s "$2" ] || fail "there were no $1"
	! grep -vxFf "$3" "$2" >"$work/missed" ||
	    fail "$1 are missed: $(head -n 20 "$work/missed")"
}

series() {
	"$DROVER_SOURCE/tests/check/rrdrows" "$work/$1/state/rrd/$1/node.rrd"
}
more_series() {
	old ctl "$1" store flush &&
	    [ "$(series "$1" | grep -c ' cpu_busy ')" -ge "$2" ]
}
steps() {
	"$DROVER_BUILD/tests/flight-steps" "$work/$1/state/flight"
}
# moment NODE TIME: what the flight log has of then.
moment() {
	"$bin/droverstat" -d "$work/$1/run" --at "@$2" -t node,member,hold \
	    -j | jq -r '.tables | paths(scalars) as $path |
	    "\($path) \(getpath($path))"'
}

released_cluster
add_node n4 old --plain
level=$(ask n1 cluster/status | jq .state.feature_level)
say "the released version alone"
succeed old n1 hold n4 --for 24h -r "to be kept"
act_everywhere
administer n1
serve_everywhere
then=$EPOCHSECONDS
for node in $all; do
	await 60 "series of $node" more_series "$node" 2
	series "$node" >"$work/$node.series"
	steps "$node" >"$work/$node.steps" || true
	old moment "$node" $then >"$work/$node.moment"
done
fields n1 >"$work/old.fields"
records n1 >"$work/old.records"
succeed old n1 backup "$work/old.db"

for upgraded in $nodes; do
	has n1 cluster/status ".state.feature_level == $level" ||
	    fail "the feature level rose above that of a voter"
	change "$upgraded" new
	say "$upgraded is upgraded"
	show_everywhere
	serve_everywhere
done
newest=$(sed -n 's/^#define MODEL_FEATURE_LEVEL\t//p' \
    "$DROVER_SOURCE/daemon/rules/model.h")
await 60 "the feature level rises" has n1 cluster/status \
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
fields n1 >"$work/new.fields"
has_all fields "$work/old.fields" "$work/new.fields"
for node in $all; do
	await 60 "series of $node go on" more_series "$node" \
	    $(($(grep -c ' cpu_busy ' "$work/$node.series") + 2))
	has_all "rows of $node" "$work/$node.series" <(series "$node")
	has_all "steps of $node" "$work/$node.steps" <(steps "$node")
	has_all "values of $node" "$work/$node.moment" <(moment "$node" $then)
done
no_trouble

old moment n1 "$EPOCHSECONDS" | finds ' n4$' ||
    fail "the released droverstat does not read the flight log"
"$released/bin/drovergraph" -d "$work/n1/run" -s -1min --step 10 --csv \
    cpu_busy | finds 'Z,[0-9]' || fail "the released drovergraph has no values"

# A reader of then, with the library of then and with that of today.
cc -o "$work/reader" -I"$released_source/include" \
    "$released_source/examples/nodes.c" -L"$released/shm" -ldrover
for library in "$released/shm" "$DROVER_BUILD/shm"; do
	LD_LIBRARY_PATH=$library "$work/reader" "$work/n1/run" >"$work/out" &&
	    [ "$(grep -c '^n[1-4] ' "$work/out")" -eq 4 ] ||
	    fail "the reader with $library: $(cat "$work/out")"
done

# The cluster begins again from a backup of then.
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
