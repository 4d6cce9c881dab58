#!/bin/bash
# run.sh RESULTS SEED,... SCENE=ROUTER,... ...
#	Compare routers in front of two real model servers.  Each run appends a
#	JSON line to RESULTS for report.py, unless that file already has it.
#	scenes.py lists the scenes, and routers.py the routers.
# run.sh polling
#	Measure the CPU time that drover's monitoring costs a server.
# run.sh calibrate
#	Fit the costs of the simulated server to a real one.
#
# BENCH_STRETCH multiplies the times and targets of the scenes; "calibrate"
# prints the value for this machine.  BENCH_LOGS names a directory that receives
# drover's access logs.
#
# The servers get CPU quotas, so this script needs root.
set -eu
. "$(dirname "$0")/../replay/common.sh"
here=$DROVER_SOURCE/tests/bench/routers
script=measure.py
if [ "$*" = polling ] || [ "$*" = calibrate ]; then
	script=$1.py
elif [ $# -lt 3 ]; then
	sed -n '2,13s/^# \?//p' "$0" >&2
	exit 64
fi
[ "$(id -u)" -eq 0 ] || { echo "SKIP: CPU quotas need root"; exit 77; }
require droverd droverctl haproxy nginx taskset ip

# provide INSTALLER NAME: export the directory of a dependency as BENCH_NAME.
provide() {
	local place name=${2^^}
	place=$("$1" "$2") || { echo "SKIP: $place"; exit 77; }
	export "BENCH_${name/-/_}=$place"
}
provide "$DROVER_SOURCE/tests/real/install" servers
provide "$DROVER_SOURCE/tests/real/install" trained
provide "$here/install" guidellm
provide "$here/install" ggml
for peer in litellm smg vllm-router; do
	[[ $* != *$peer* ]] || provide "$here/install" $peer
done
export GUIDELLM__LOGGING__CONSOLE_LOG_LEVEL=ERROR
export HF_HUB_OFFLINE=1 PYTHONPYCACHEPREFIX=$BENCH_GUIDELLM/bytecode
unset PYTHONDONTWRITEBYTECODE
exec "${isolate[@]}" "$BENCH_GUIDELLM/bin/python" "$here/$script" "$@"
