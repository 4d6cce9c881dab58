#!/bin/bash
# A model of 3.4 GB fits an 8 GB card, until a client asks for a context of
# 40000 tokens.  Ollama then puts a third of the model on the CPU.
#
# Source: https://github.com/ollama/ollama/issues/7198, also 9902 and 10615.
# Right outcome: one minor fault that names the context as the reason, with no
# notification and no restart plan.

# shellcheck source=tests/process/lib/library.sh
. "$(dirname "$0")/../lib/library.sh"
# shellcheck source=tests/process/lib/gpu-library.sh
. "$tests/lib/gpu-library.sh"
# shellcheck source=tests/process/lib/gpu-trial.sh
. "$tests/lib/gpu-trial.sh"

nvidia_cards 1 name='NVIDIA GeForce RTX 4060' size=8188
server_set ollama version=0.6.8 size=3263 memory=4300
ollama_finds 'NVIDIA GeForce RTX 4060' 8.9 8
server ollama serve
start_node
request
await_baseline
unload tiny

server_set ollama memory=10200 share=0.67 context=40000 token_seconds=0.05
set_log ollama load_log <<EOF
$(slog INFO server.go:139) msg=offload library=cuda layers.requested=-1 \
layers.model=29 layers.offload=17 layers.split="" \
memory.available="[7.0 GiB]" memory.gpu_overhead="0 B" \
memory.required.full="10.0 GiB" memory.required.partial="6.7 GiB" \
memory.required.kv="4.3 GiB" memory.required.allocations="[6.7 GiB]" \
memory.weights.total="3.2 GiB" memory.weights.repeating="2.8 GiB" \
memory.weights.nonrepeating="399.2 MiB" memory.graph.full="1.9 GiB" \
memory.graph.partial="2.1 GiB"
ggml_cuda_init: found 1 CUDA devices:
load_tensors: offloading 17 repeating layers to GPU
load_tensors: offloaded 17/29 layers to GPU
load_tensors:        CUDA0 model buffer size =  1734.40 MiB
load_tensors:   CPU_Mapped model buffer size =  1521.50 MiB
llama_context: n_ctx         = 40000
EOF
traffic pause=5 options='{"num_ctx":40000}'
observe 80 has_gpu_fault
observe 15 restart_offered
show_outcome

expect 'a minor fault' has_fault 'minor.*ollama'
expect 'the context as its reason' fault_says 'context|num_ctx'
reject 'a notification' notified 'ollama|tiny'
reject 'a restart plan' restart_offered
