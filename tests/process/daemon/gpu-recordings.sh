#!/bin/bash
# Sample sysfs trees that were recorded on real AMD and Intel machines, next to
# the mock NVML.  DROVER_DATA is the directory with gpu/sysfs-amd-intel.tar.gz.
. "$(dirname "$0")/../lib/library.sh"

archive=${DROVER_DATA:-$DROVER_SOURCE/../shared/data}/gpu/sysfs-amd-intel.tar.gz
[ -f "$archive" ] || not_applicable "readings of real AMD and Intel GPUs:" \
    "$archive is missing; see docs/dev/test-data.md"
tar -xzf "$archive" -C "$work"
mkdir -p "$work/sys/class/drm"
number=0
for name in amd-{rx580,rx6900xt,rx9070,strixpoint} \
    intel-{a380-i915,a380-xe,b580}; do
	mv "$work/sysfs/$name"/card? "$work/sys/class/drm/card$((number++))"
done
cat >"$work/drover.conf" <<END
collect:
  nvml_library: $DROVER_BUILD/tests/libfake-nvml-new.so
  sysfs_root: $work/sys
  interval: 100ms
END
start droverd "$bin/droverd" -r "$work/run" -s "$work/state" \
    -f "$work/drover.conf"
json() {
	"$bin/droverstat" -d "$work/run" -j | jq -ec "$1"
}
await 'nine GPUs' json '.tables.node[0].gpus == 9'
json '.tables.device[] | select(.kind == "gpu") | [.name, .busy, .size, .used,
    .temperature, .temperature_margin, .power, .power_limit, .clock,
    .memory_kind] | map(if type == "number" then round else . end)' |
    sort >"$work/found"
diff - "$work/found" <<END || fail 'the values differ from the recordings'
["gpu/0",40,85899345920,21474836480,61,null,252,400,1410,null]
["gpu/1",41,85899345920,21474836480,62,null,252,400,1410,null]
["gpu/2",11,4294967296,536870912,44,50,41,155,798,null]
["gpu/3",3,17163091968,668274688,56,44,36,289,500,null]
["gpu/4",25,null,null,48,36,49,200,900,null]
["gpu/5",3,16977874944,4461391872,38,null,9,null,848,1]
["gpu/6",null,null,null,55,null,null,55,600,null]
["gpu/7",null,null,null,56,null,null,55,0,null]
["gpu/8",null,null,null,54,42,null,190,0,null]
END
json '.tables.device[] | select(.kind == "gpu" and .name > "gpu/1") | [.name,
    .fan, .fan_rpm, .memory_busy, .clock_max, .clock_reasons] |
    map(if type == "number" then round else . end)' | sort >"$work/found"
diff - "$work/found" <<END || fail 'the fans or clocks differ'
["gpu/2",14,595,2,1366,null]
["gpu/3",0,0,0,2660,null]
["gpu/4",46,1944,null,2070,null]
["gpu/5",null,null,null,2900,null]
["gpu/6",null,0,null,2450,2]
["gpu/7",null,945,null,2450,0]
["gpu/8",null,1116,null,2850,0]
END
