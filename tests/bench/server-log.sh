#!/bin/bash
# Measure the cost of following each kind of log, at rest and at ten requests a
# second.  It needs root, because it boots a machine with Docker and Podman.
#
# Usage: server-log.sh BUILD/bin [SECONDS]
DROVER_SOURCE=$(cd "$(dirname "$0")/../.." && pwd)
export DROVER_SOURCE DROVER_BUILD=$1/..
. "$DROVER_SOURCE/tests/process/lib/library.sh"
. "$tests/lib/server-log-library.sh"
seconds=${2:-30}

measure() {
	"$DROVER_SOURCE/tests/bench/server_log.py" "$1" "$seconds" \
	    "${init_of[n1]}"
}

sleep 10	# let the startup work finish
measure at_rest
clients=()
for kind in "${!port_of[@]}"; do
	send "$kind" --rate 10/s \
	    "127.0.0.1:${port_of[$kind]}/api/generate?[2-$((10 * seconds))]" &
	clients+=($!)
done
measure busy
wait "${clients[@]}"
for kind in "${!port_of[@]}"; do
	await_within 5 "every request in $kind" \
	    counted "$kind" $((10 * seconds))
done
