#!/bin/bash
# GPU processes and faults reach droverstat, and get the right plans.  The test
# uses the mock NVML and files of its own, not a real GPU or the kernel's log.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
time_scale 4

port=$((port_base + 1))
mock b001 "$port"
server=$last
export FAKE_NVML="$work/script"
script() {
	printf '%s\n' "$@" >"$work/new"
	mv "$work/new" "$FAKE_NVML"
}
script 'count 3' 'set reasons 0' "process 1 $server 5120" "process 1 $$ 300"
cp "$DROVER_BUILD/tests/libfake-nvml-new.so" "$work/nvml.so"
mkdir "$work/sys"
: >"$work/kmsg"
cat >"$work/drover.conf" <<END
node:
  name: n1
collect:
  interval: 100ms
  nvml_library: $work/nvml.so
  sysfs_root: $work/sys
  kernel_log: $work/kmsg
backends:
  - name: b001
    url: http://127.0.0.1:$port
    command: /bin/false
router:
  listen: ""
  peers: ""
END
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"
droverd=$last
json() {
	"$bin/droverstat" -d "$work/run" -j | jq -e "$1"
}
events() {
	"$bin/droverstat" -d "$work/run" -e
}
has_fault() {
	json "any(.tables.fault[]; .class == \"$1\" and .device == \"$2\" and
	    (.text | test(\"$3\")))"
}
has_plan() {
	json "any(.tables.plan[]; .class == \"$1\" and .strategy == \"$2\")"
}

await 'the processes of gpu/1' json '.tables.device[] |
    select(.name == "gpu/1") | .id == "GPU-fake-1" and (.processes |
    test("^b001\\['"$server"'] \\S+ 5.*, \\S+\\['$$'] 300"))'
await 'the rows of the processes' json '[.tables.gpu_process[] |
    select(.gpu == "gpu/1")] |
    any(.pid == '"$server"' and .backend == "b001") and
    any(.pid == '$$' and .program != "" and .memory == 300 * 1048576)'

# Only a drained node releases its GPUs, and only until the drain ends.
has_library() {
	grep -qs nvml.so "/proc/$(pgrep -P "$droverd" -x drover-gpu)/maps"
}
ctl() {
	"$bin/droverctl" -d "$work/run" "$@" >"$work/ctl.log" 2>&1
}
touch "$work/run/gpu.release"
await 'the request to be refused' test ! -e "$work/run/gpu.release"
await 'the drain' ctl drain n1 --force n1 -r 'driver upgrade'
await 'the drained node' json '.tables.node[0].drain != "in service"'
touch "$work/run/gpu.release"
await 'the release' grep -q 'GPUs are released' "$work/droverd.log"
! has_library || fail 'NVML is still loaded'
ctl undrain n1
await 'NVML to be loaded again' has_library
await 'the next sample' json '.tables.device | any(.temperature == 61)'
[ ! -e "$work/run/gpu.release" ] || fail 'gpu.release has remained'

# A harmless Xid is only an event, and does not hide the error before it.
script 'count 3' 'set reasons 0' 'xid 0 43' 'xid 1 31' 'xid 1 45'
await gpu.program has_fault gpu.program gpu/1 'Xid 31; restart'
output_has 'Xid 43; no action' events || fail "$(events)"
json 'all(.tables.fault[]; .device != "gpu/0")' || fail 'Xid 43 is a fault'

cat >>"$work/kmsg" <<END
4,1,1,-;NVRM: Xid (PCI:0000:1c:00): 79, GPU has fallen off the bus.
3,2,2,-;Out of memory: Killed process 812 (ollama) total-vm:1kB
END
await gpu.lost has_fault gpu.lost gpu/2 'Xid 79; reboot'
await 'the OOM kill' output_has 'oom.kill.*ollama (pid 812)' events
: >"$work/kmsg"

# An upgrade replaces the library while the old driver stays loaded.
script 'result nvmlInit_v2 18' 'set reasons 0'
cp "$work/nvml.so" "$work/new.so"
mv "$work/new.so" "$work/nvml.so"
await gpu.driver has_fault gpu.driver gpu/0 'do not restart'
await 'the plan to reboot' has_plan gpu.driver node.reboot
json 'all(.tables.device[]; .missing != 1)' || fail 'a GPU counts as missing'

# After the reboot, the second GPU is absent and the third has its number.
kill "$droverd"
wait "$droverd" || true
script 'count 2' 'skip 1' 'set reasons 0' 'set remap 1'
start droverd "$bin/droverd" -f "$work/drover.conf" -r "$work/run" \
    -s "$work/state"
await gpu.remap has_fault gpu.remap gpu/0 'next reset'
await gpu.missing has_fault gpu.missing gpu/2 'F1 .GPU-fake-1. was not'
rm "$work/state/gpus/GPU-fake-1"
await 'the removal to be accepted' json \
    '[.tables.device[] | select(.kind == "gpu") | .id] | sort ==
    ["GPU-fake-0", "GPU-fake-2"]'
