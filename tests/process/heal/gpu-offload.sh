#!/bin/bash
# A model that leaves the GPU gets a fault with its reason.  A restart is
# proposed only where it helps, and is verified by the model's return.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/gpu-library.sh"
time_scale 10

found='time=x level=INFO source=types.go:32 msg="inference compute" id=GPU-a'
found+=' library=CUDA'
not_found=${found/GPU-a library=CUDA/cpu library=cpu}

# placed CONDITION
placed() {
	table offload | jq -e "select($1)"
}

explained() {
	fault_details model.offgpu | tee "$work/fault.log" |
	    tr -s ' \n' ' ' | grep -E "$1"
}

# noted TEXT: doctor must present the note as a probable mistake.
noted() {
	{ ctl -j doctor || true; } | tee "$work/doctor.log" |
	    jq -e --arg text "$1" 'any(.servers[].notes[];
	    .notable == "yes" and (.text | contains($text)))'
}

escalated() {
	faults | grep 'escalated.*model.offgpu'
}

reload() {
	server_set ollama "$@"
	unload
	await 'the unloading' placed '.gpu_share == null'
	request
}

no_fault() {
	! has_fault model.offgpu
}

nvidia_cards 1
server_set ollama start_log="$found"
server ollama serve
start_node
await 'a response' request
await_baseline

hold_gpu painter 0 20480
reload share=0.3
await 'the holder to be named' explained 'painter \(pid [0-9]+\) holds 20'
await 'the planner to give up' escalated
has_fault 'model.offgpu minor' || fail 'the fault is not minor'
! proposed_plan restart || fail 'a restart is proposed despite the holder'
! notified model.offgpu || fail 'a minor fault was notified'
kill -0 "$last" || fail 'the holder was killed'
release_gpu painter
reload share=1
await 'the fault to clear' no_fault
await_baseline

# The server starts before the driver.
stop_node
server_set ollama start_log="$not_found" share=0
reboot_node
await 'the remembered share' placed '.gpu_share_last == 100'
await 'a response' request
await 'the notification' notified 'found no GPU at its start'
has_fault 'model.offgpu major' || fail 'the fault is not major'
await 'a restart to be proposed' proposed_plan restart
server_set ollama start_log="$found" share=1
plan=$(proposed_plan restart)
ctl approve "$plan" -r test
await_within 120 'the plan to succeed' eval \
    'ctl -j plan "$plan" | jq -e ".. | .state? == \"succeeded\" | select(.)"'
placed '.gpu_share == 100' || fail 'the plan succeeded without the GPU'

reload share=0 \
    load_log='ggml_cuda_init: failed to initialize CUDA: unknown error'
request
await 'the cure' explained 'rmmod nvidia_uvm'
await 'the planner to give up' escalated
! proposed_plan restart || fail 'a useless restart is proposed'

# NVML works without the device that CUDA needs.
stop_node
server_set ollama start_log="$not_found" load_log= share=0
rm /dev/nvidia-uvm
reboot_node
await 'the note on the device' noted /dev/nvidia-uvm
await 'a response' request
await 'the missing device' explained nvidia-modprobe

# The log gives no reason, but the driver's device is newer than the server.
stop_node
server_set ollama start_log=$'msg="server config"\n'"$not_found"
touch -d '+1 hour' /dev/nvidiactl /dev/nvidia-uvm
reboot_node
await 'the note on the late driver' noted 'before the driver'
