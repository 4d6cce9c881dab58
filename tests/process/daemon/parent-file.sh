#!/bin/bash
# droverd starts without a configuration file.  A file that is created later
# takes effect at a reload, including the settings that the parent applies.
. "$(dirname "$0")/../lib/library.sh"
command -v jq >/dev/null || skip "jq is not installed"

export XDG_CONFIG_HOME=$work/etc HOME=$work
port=$(free_port)
start droverd "$bin/droverd" -r "$work/run" -s "$work/state"
ready() {
	"$bin/droverctl" -d "$work/run" config get router.listen \
	    >/dev/null 2>&1
}
await "droverd is ready" ready
mkdir -p "$work/etc/drover"
printf 'router:\n  listen: "127.0.0.1:%s"\n' "$port" \
    >"$work/etc/drover/drover.conf"
"$bin/droverctl" -d "$work/run" config reload >"$work/out" 2>&1 ||
    fail "$(cat "$work/out")"
listens() {
	ss -Hltn "sport = :$port" | grep -q .
}
await "the router listens on that address" listens
