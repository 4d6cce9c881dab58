#!/bin/bash
# droverd supervises drover-gpu through driver failures.  The test uses a mock
# NVML library (tests/unit/gpu/fake_nvml.c), not a real GPU.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/parent-library.sh"

cp "$bin/drover-gpu" "$libexec/drover-gpu"
export FAKE_NVML="$work/script"
cat >"$work/gpu.conf" <<END
collect:
  nvml_library: $DROVER_BUILD/tests/libfake-nvml-new.so
  kernel_log: /dev/null
  gpu_timeout: 4s
  interval: 100ms
END

# Without a driver, the process is absent and there is no segment.
echo 'result nvmlInit_v2 9' >"$FAKE_NVML"
start_droverd -f "$work/gpu.conf"
await 'gpu absent' heard 'told gpu state 6 pid 0 .*not loaded'
[ ! -e "$run/gpu.seg" ] || fail 'gpu.seg exists without a GPU'

# The process starts once the driver is available.
: >"$FAKE_NVML"
kill -HUP "$droverd"
await 'gpu up' heard 'told gpu state 2'
await 'the log to list the GPUs' logged '2 GPUs, driver 550.00'
[ -s "$run/gpu.seg" ] || fail 'no gpu.seg'
[ "$(stat -c %a "$run/gpu.seg")" = 640 ] || fail 'wrong mode of gpu.seg'

# A GPU that falls off the bus is reported, and the process keeps running.
old=$(pgrep -P "$droverd" -x drover-gpu)
printf 'xid 1 79\nresult nvmlDeviceGetTemperature/1 15\n' >"$work/new"
mv "$work/new" "$FAKE_NVML"
await 'the Xid' logged 'gpu/1: .*: Xid 79'
await 'the loss' logged 'gpu/1: GPU is lost'

# A hung NVML call is reported by name, and the process is replaced.  If the
# process exits quickly, the core may only learn of the hang after the exit.
echo 'hang nvmlDeviceGetPowerUsage/0' >"$work/new"
mv "$work/new" "$FAKE_NVML"
await_within 20 'the hang' heard \
    'told gpu state [35] .*nvmlDeviceGetPowerUsage on gpu/0 has not returned'
await_within 10 'the process replaced' heard 'told gpu state 3 pid 0 .*exit 75'
ended "$old" || fail 'the stuck process is still running'
: >"$work/new"
mv "$work/new" "$FAKE_NVML"
await 'gpu up again' logged 'gpu: up.*'
await 'gpu up again' heard 'told gpu state 2 pid .*has not returned'

# A hung driver must not delay the shutdown.
echo 'hang nvmlDeviceGetName' >"$work/new"
mv "$work/new" "$FAKE_NVML"
stop_parent
