#!/bin/bash
# Once the last node is upgraded, the cores replace the keys that their routers
# have held, and no request fails.  A node that is then downgraded keeps serving,
# and replaces its key again after the next upgrade.
# Known limit: 0.1.0 pins no keys, so it refuses a router with a key of its own.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/known-limit.sh"
. "$tests/lib/load-library.sh"
. "$tests/lib/released-library.sh"
. "$tests/lib/router-key-library.sh"

no_match -q ROUTER_PEM "$released_source/daemon/tls/pem.h" ||
    not_applicable "the routers of this release have keys of their own"

pins_keys() {
	grep -qw pin "$released_source/daemon/rules/rows.def"
}

check_old_node() {
	if pins_keys; then
		serve_everywhere
		refuses n4 "$work/n1.held" ||
		    fail "the old version accepts the replaced key of n1"
	else
		await "n4 to serve its own model" serves n4 of-n4
		known_limit 'another router reaches n4' serves n1 of-n4
		known_limit 'n4 refuses a replaced key' refuses n4 "$work/n1.held"
	fi
	refuses n4 "$(pem_of n1 router)" ||
	    fail "the old version accepts the key of n1's router"
}

released_cluster n4
await_keys 4
for node in $all; do
	keep_key "$node"
done
for node in $nodes; do
	change "$node" new
done
await "the feature level to rise" has n1 cluster/status \
    '.state.feature_level >= 22'
show_everywhere
serve_everywhere
say "a non-member holds up the replacement"
warns_of_open_boundary n1 && grep -q 'upgrade n4 ' "$work/doctor.out" ||
    fail "doctor: $(cat "$work/doctor.out")"

loads=()
for number in 1 2 3; do
	router=$(router_of n$number)
	loads+=("n$number")
	start_load "n$number" -r 20 -k 5 -g 30 -m "of-n$((number % 3 + 1))" \
	    -i $((number * 100000)) "${router#*:}"
done
await_requests 200
shares_keys n1 '["n1", "n2", "n3", "n4"]' || fail "a key was replaced early"
change n4 new
for node in $all; do
	await "$node to replace its key" has_replaced "$node"
done
for node in $all; do
	for other in $all; do
		await "$node to refuse the old key of $other" \
		    refuses "$node" "$work/$other.held"
	done
done
await_requests 200
for name in "${loads[@]}"; do
	stop_load "$name"
	expect "$name" '.asked > 0 and .answered == .asked'
done
say "the keys are replaced"
! warns_of_open_boundary n1 || fail "doctor: $(cat "$work/doctor.out")"
serve_everywhere

change n4 old
await "the key of n4 to count as shared" shares_keys n1 '["n4"]'
say "a node is downgraded"
check_old_node
keep_key n4
change n4 new
await "n4 to replace its key again" has_replaced n4
await "n1 to refuse the old key of n4" refuses n1 "$work/n4.held"
serve_everywhere

stop_node n4
succeed new n1 cluster remove n4 --force n4
rm -r "$work/n4/state"
# shellcheck disable=SC2034 # for released-library.sh
version[n4]=old
old join n4 "$(invite n1 --plain)" || fail "join: $(cat "$work/join.out")"
come_back n4
say "the old version joins"
check_old_node
warns_of_open_boundary n1 || fail "doctor: $(cat "$work/doctor.out")"
no_trouble
