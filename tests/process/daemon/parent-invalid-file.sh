#!/bin/bash
# A process that restarts while the configuration file is invalid or missing
# uses the last file that droverd accepted.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/cluster-library.sh"
. "$tests/lib/mishap-library.sh"
allow_crash KILL core router effector recorder

is_replaced() {
	has n1 processes "any(.processes[]; .name == \"$1\" and
	    .state == \"up\" and .pid != $2)"
}
replace() {
	local pid
	await "the $1 to be up" is_replaced "$1" 0
	pid=$(child_of n1 "$1")
	kill -KILL "$pid"
	await "a new $1" is_replaced "$1" "$pid"
}

configure n1 '  standbys: 3'
run_node n1
await "n1 to start" is_replaced core 0
configure n1 '  standbys: 4'
ctl n1 config reload >"$work/reload.log"
await "droverd to reload" grep -q 'core: configuration reloaded' \
    "$work/n1.log"

configure n1 '  standbys: 5' 'colour: blue'
for process in core router effector recorder; do
	replace $process
done
output_has 'standbys: 4' ctl n1 config || fail "the core has other settings"
await "the router to respond" curl -sf "$(router_of n1)/api/version"

# The core restarts by itself to become a member of a cluster.
core=$(child_of n1 core)
ctl n1 cluster init test >"$work/init.log"
await "the core of the cluster" is_replaced core "$core"

rm "$work/n1/drover.conf"
replace core

configure n1 '  standbys: 6'
ctl n1 config reload >"$work/reload.log"
output_has 'standbys: 6' ctl n1 config || fail "the corrected file is not used"
