#!/bin/bash
# An idle droverd has no rarely used libraries loaded, and its router slows its
# sweep timer.  Both return on demand.  A library that cannot be loaded is
# reported, and no samples are lost.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"
command -v curl >/dev/null || skip "curl is not installed"

mkdir "$work/broken"
: >"$work/broken/librrd.so.8"
# The fast sweep is visible only while a client is connected.  idle_time keeps
# the client connected for longer than this script may be stalled.
LD_LIBRARY_PATH=$work/broken router_run '  workers: 1' '  idle_time: 5s'

flush() {
	"$bin/droverctl" -d "$work/run" store flush
}
is_refused() {
	! flush && grep -q 'drover-rrd exited with status 127: a shared lib' \
	    "$work/droverd.log"
}
await "the missing librrd to be reported" is_refused
grep -q 'librrd.so.8' "$work/droverd.log" ||
    fail "the log does not name the library"
rm "$work/broken/librrd.so.8"
flush || fail "flush failed with librrd: $?"
"$DROVER_SOURCE/tests/check/rrdrows" "$work/state/rrd/n1/node.rrd" |
    finds ' load1 ' || fail "the pending rows were not written"

pid_of() {
	pgrep -P "$droverd" -x "drover-$1" || fail "drover-$1 is not running"
}
recorder=$(pid_of recorder)
is_alone() {
	! pgrep -P "$recorder"
}
await_within 90 "drover-rrd to exit" is_alone
for name in core router effector recorder; do
	maps=$(cat "/proc/$(pid_of $name)/maps")
	no_match -E '/lib(rrd|cairo|X11|icu|curl|gnutls)' <<<"$maps" ||
	    fail "the $name has loaded these libraries"
done
no_match /libcrypto "/proc/$(pid_of effector)/maps" ||
    fail "the effector has loaded libcrypto"

# sweeps_every 'SECONDS, NANOSECONDS': check the timer of the only worker.
sweeps_every() {
	grep -qsxF "it_interval: ($1)" "/proc/$(pid_of router)"/fdinfo/*
}
await_within 30 "the router is idle" sweeps_every '5, 0'
exec {client}<>"/dev/tcp/127.0.0.1/$router_port"
await_within 30 "the router sweeps again" sweeps_every '0, 250000000'
timeout 60 cat <&"$client" >/dev/null || fail "an idle client is not cut off"
await_within 30 "the router is idle again" sweeps_every '5, 0'
curl -fsS --max-time 30 "$router/api/tags" | finds '"models"' ||
    fail "no response after the idle period"
await "the access log" grep -q /api/tags "$work/state/access.log"

# The effector loads libcurl on demand.  The router stands in for a model
# server.
printf '%s\n' 'node:' '  name: n1' 'backends:' '  - name: b' \
    "    url: $router" >"$work/effect.conf"
probe() {
	"$bin/drover-effector" --probe "$work/state" "$work/effect.conf" \
	    model.pull n1 1.1.1 5 n1/b tiny 0
}
output_has 'backend does not have tiny' probe ||
    fail "the probe sent no request: $(probe 2>&1)"

# The GnuTLS build of libcurl has another file name but the same interface.
libcurl=$(ldd "$bin/drover-exporter" | awk '$1 ~ /^libcurl/ { print $3 }')
: >"$work/broken/libcurl.so.4"
ln -s "$libcurl" "$work/broken/libcurl-gnutls.so.4"
LD_LIBRARY_PATH=$work/broken output_has 'backend does not have tiny' probe ||
    fail "libcurl is not found by its second name"
ln -sf libcurl.so.4 "$work/broken/libcurl-gnutls.so.4"
LD_LIBRARY_PATH=$work/broken output_has 'cannot load libcurl.*: .*libcurl.so.4' probe ||
    fail "the missing libcurl is not reported"
