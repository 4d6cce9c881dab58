#!/bin/bash
# GPU data passes from the gpu process through the core to droverstat.  The test
# uses a mock NVML library, not a real GPU.
. "$(dirname "$0")/../lib/library.sh"
allow_crash KILL core gpu

export FAKE_NVML="$work/script"
: >"$FAKE_NVML"
cat >"$work/drover.conf" <<END
collect:
  nvml_library: $DROVER_BUILD/tests/libfake-nvml-new.so
  kernel_log: /dev/null
  interval: 100ms
  gpu_timeout: 5s
END
start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
json() {
	"$bin/droverstat" -d "$work/run" -j | jq -e "$1"
}
events() {
	"$bin/droverstat" -d "$work/run" -e
}
gpu='.tables.device[] | select(.name == "gpu/1")'
await 'two GPUs' json '.tables.node[0].gpus == 2'
await "values of gpu/1" json "$gpu | .temperature > 0"
json '.tables.node[0].gpu_memory_used > 0' >/dev/null ||
	fail 'the node reports no GPU memory in use'

# A driver error produces exactly one event.
echo 'xid 1 79' >"$work/new"
mv "$work/new" "$FAKE_NVML"
await 'the Xid' output_has 'gpu.xid.*Xid 79' events
: >"$FAKE_NVML"

# When the gpu process dies, its GPUs stay listed without values until it
# returns.
kill -STOP "$last"
pkill -KILL -P "$last" -x drover-gpu
await_within 15 'the values are gone' json "$gpu | .temperature == null"
json '.tables.node[0].gpus == 0' >/dev/null ||
    fail 'the node counts unresponsive GPUs'
kill -CONT "$last"
await 'the GPUs are back' json "$gpu | .temperature > 0"
# Match only GPUs, because other devices of this machine may disappear.
if output_has 'device.gone.*gpu/' events; then
	fail 'a GPU was reported as removed'
fi

# When one GPU hangs, the process is replaced and skips that GPU.
echo 'hang nvmlDeviceGetPowerUsage/0' >"$work/new"
mv "$work/new" "$FAKE_NVML"
await_within 30 'the hung GPU is skipped' json '.tables.device[] |
    select(.name == "gpu/0") | .label | contains("not sampled")'
await_within 15 'the other GPU is sampled' json "$gpu | .temperature > 0"
json '.tables.node[0].gpus == 1' >/dev/null ||
    fail 'expected one responding GPU'
: >"$FAKE_NVML"

# After a restart of the core, earlier events are kept and not repeated.
pkill -KILL -P "$last" -x drover-core
starts() {
	[ "$(events | grep -c core.start)" -eq 2 ]
}
await 'the core is back' starts
[ "$(events | grep -c 'gpu.xid.*Xid 79')" -eq 1 ] ||
    fail 'the Xid was not reported exactly once'
