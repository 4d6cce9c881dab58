#!/bin/bash
# A model that is deliberately split between the GPU and the CPU shows its
# share, and raises no fault.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/gpu-library.sh"
time_scale 10

# expect MODEL SHARE REASON DETAIL
expect() {
	await "the reason \"$4\"" judged "$@"
	if table fault | grep model.offgpu; then
		fail "\"$4\" raised a fault"
	fi
}

judged() {
	table offload | jq -e --arg detail "$4" "select(.model == \"$1\" and
	    .gpu_share == $2 and .cpu_reason == \"$3\" and
	    (.cpu_detail | contains(\$detail)))"
}

nvidia_cards 3
server_set ollama models=tiny,split,huge parameters.split='num_gpu 11' \
    size.huge=80000 share.huge=0.25
server ollama serve
server_set llama-server models=coder cards=1 share=0.5
server llama-server -ngl 16
server_set vllm models=large cards=2 held=22000
server vllm serve large --cpu-offload-gb 8
start_node
expect coder 50 requested '-ngl 16'
expect large null requested '--cpu-offload-gb 8'

# This mock logs no options, so only the router has seen the request's.
await 'a response' request options='{"num_gpu":0}'
expect tiny:latest 0 requested 'num_gpu 0'
request model=split
expect split:latest 33 requested 'num_gpu 11'
request model=huge
expect huge:latest 25 too-large 'do not fit'

server_set llama-server load_log='load_tensors: offloaded 49/49 layers to GPU
load_tensors:        CUDA0 model buffer size =  2304.00 MiB
load_tensors:   CPU_Mapped model buffer size =  9000.00 MiB'
server llama-server -ngl 99 --n-cpu-moe 24
restart_server llama-server
expect coder 25 requested '--n-cpu-moe 24'

# The request's options do not excuse a later load by another client.
unload tiny
await 'the unloading' judged tiny:latest null none ''
server_set ollama share.tiny=0
request to=ollama
await 'a fault for the new load' has_fault 'offgpu.*tiny'
