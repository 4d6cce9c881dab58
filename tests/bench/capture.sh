#!/bin/bash
# Measure the cost of capture, and its effect on the clients of a real
# llama-server.  capture.py explains the method.  It needs root.
#
# Usage: capture.sh BUILD/bin [SECONDS]
DROVER_SOURCE=$(cd "$(dirname "$0")/../.." && pwd)
if [ -z "${DROVER_ISOLATED:-}" ]; then
	# shellcheck disable=SC2016 # The inner shell expands it.
	DROVER_ISOLATED=yes exec unshare --net \
	    sh -c 'ip link set lo up && exec "$@"' sh "$0" "$@"
fi
. "$DROVER_SOURCE/tests/process/lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
real_install
# The benchmark takes the core's place, so droverd must not see the socket.
router_start llama-server
. "$tests/lib/capture-library.sh"
start_capture

# drover-capture reads only the port of a program with a server's name.
paced_port=$(free_port)
cp "$DROVER_SOURCE/tests/bench/paced_server.py" "$work/vllm"
start paced python3 "$work/vllm" serve "$paced_port"
await 'the paced server' grep -qx listening "$work/paced.log"
python3 -B "$DROVER_SOURCE/tests/bench/capture.py" "${2:-10}" "$capture" \
    "$last" "$paced_port" "$real_port" "$router_port"
