#!/bin/bash
# store.size bounds the state directory, and nothing is deleted without it.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/history-library.sh"
run=$work/run state=$work/state
export DROVER_RUNTIME_DIRECTORY=$run
mkdir -m 0700 "$run" "$state" "$state/flight"

configure() {
	history_conf 'router:' '  listen: ""' 'store:' "  size: $1"
}
reload() {
	configure "$1"
	kill -HUP "$droverd"
}
fits() {
	[ "$(du -sm "$state" | cut -f1)" -le "$1" ]
}
has_event() {
	"$bin/droverstat" -e | grep -q "$1"
}
has_series() {
	"$bin/droverctl" store flush
	[ -e "$state/rrd/here/node.rrd" ]
}

configure 100MiB
! "$bin/droverd" -n -f "$work/drover.conf" >"$work/refusal.log" 2>&1 ||
    fail "100MiB is accepted"
grep -q 'store.size: 100MiB is too small; allowed: at least 256MiB' \
    "$work/refusal.log" || fail "the refusal does not give the minimum"

# An earlier run has left 400 MiB of flight log.
for i in $(seq 25); do
	fallocate -l 16M "$state/flight/$(printf %08d "$i")-$(date +%s)000.flight"
done
: >"$state/flight/00000026-$(date +%s)000.flight"
configure 0B
start droverd "$bin/droverd" -f "$work/drover.conf"
droverd=$last
await "the node's time series" has_series
compgen -G "$state/flight/00000001-*" >/dev/null ||
    fail "history was deleted without a limit"

reload 256MiB
await "the directory to fit" fits 256
compgen -G "$state/flight/00000025-*" >/dev/null ||
    fail "more history was deleted than necessary"

# A new series takes its space from the flight log.
fallocate -l 40M "$state/other"
rm "$state/rrd/here/node.rrd"
await "a new time series" has_series
fits 256 || fail "the directory has grown to $(du -sm "$state")"

# Other files are never deleted, and no series is added beyond the limit.
fallocate -l 215M "$state/other"
rm "$state/rrd/here/node.rrd"
has_refusal() {
	! has_series && grep -q 'node: not created, because store.size' \
	    "$work/droverd.log"
}
await "the series to be refused" has_refusal
reload 257MiB
await "the warning" has_event 'store.trouble.*MiB of files cannot be deleted'
reload 1GiB
await "the recovery" has_event 'store.mended.*fits in store.size again'
