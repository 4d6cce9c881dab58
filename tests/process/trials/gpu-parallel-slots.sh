#!/bin/bash
# OLLAMA_NUM_PARALLEL=64 multiplies the context memory of an 8B model.  It grows
# to 32 GB, and a third of it runs on the CPU.
#
# Source: https://github.com/ollama/ollama/issues/5756 and 7225.
# Right outcome: one minor fault advises a lower OLLAMA_NUM_PARALLEL.  No
# restart is offered.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/gpu-library.sh"

log=$(cat <<EOF
load_tensors: offloaded 15/33 layers to GPU
llama_context: n_seq_max     = 64
llama_context: n_ctx         = 131072
llama_context: n_ctx_per_seq = 2048
EOF
)

nvidia_cards 1 name='NVIDIA RTX 4000 Ada Generation' size=20475
server_set ollama size=4445 memory=30500 share=0.64 context=2048 \
	load_log="$log" token_seconds=0.08
server ollama OLLAMA_NUM_PARALLEL=64 serve
start_node
request
traffic pause=1
within 90 has_fault 'tiny|ollama' || true
within 10 proposed_plan restart || true

report
table offload
has_fault 'minor.*cpu' || fail "no minor fault reports the CPU"
fault_details cpu >"$work/details"
grep -q -E '^  (cause|detail) .*64 parallel slots' "$work/details" ||
	fail "the parallel requests are not the reason"
grep -q NUM_PARALLEL "$work/details" || fail "the setting is not named"
if notified 'tiny|ollama'; then
	fail "a notification was sent"
fi
if proposed_plan restart; then
	fail "a restart is offered, although it cannot help"
fi
