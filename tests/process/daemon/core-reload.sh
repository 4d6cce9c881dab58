#!/bin/bash
# SIGHUP applies live parameters and reports those that need a restart.  A file
# with errors changes nothing.
. "$(dirname "$0")/../lib/library.sh"

configure() {
	printf '%s\n' "$@" >"$work/drover.conf"
}
told() {
	grep -q -- "$1" "$work/core.log"
}

configure 'collect:' '  interval: 1m'
mkdir "$work/run" "$work/state"
start core "$bin/drover-core" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
core=$last
# The segment exists before the SIGHUP handler is installed.
await "the core has started" told core.start
await "the core publishes" "$bin/droverstat" -d "$work/run" -1
sampled() {
	"$bin/droverstat" -d "$work/run" -j |
	    jq -r '.tables.node[0].sampled'
}
moved() {
	[ "$(sampled)" != "$before" ]
}

configure 'collect:' '  interval: 200ms' 'node:' '  name: other'
kill -HUP "$core"
await "the change is reported" \
    told 'collect.interval changed from .*1m.*200ms'
await "the report of a change that needs a restart" \
    told 'node.name.*takes effect after a restart'
before=$(sampled)
await_within 15 "the new interval is in effect" moved

configure 'collect:' '  interval: soon'
kill -HUP "$core"
await "the file is refused" told 'config.refused.*drover.conf:2:'
before=$(sampled)
await_within 15 "the old configuration stays in effect" moved

kill -TERM "$core"
await "the core exits" gone "$core"
output_has CLOSED "$bin/droverstat" -d "$work/run" -1 ||
	fail "the segment is not shown as closed after exit"
