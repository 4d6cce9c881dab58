#!/bin/bash
# A passively cooled Tesla P40 under llama-server reaches its slowdown
# temperature.  Its clock falls, and generation takes four times as long.
#
# Source: https://github.com/ollama/ollama/issues/6163 shows the driver's
# readings, and https://ai-desk.tech/glossary/thermal-throttling the symptom.
# Right outcome: a fault names the heat, and cooling as the cure.  No restart is
# offered.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/gpu-library.sh"

nvidia_cards 1 name='Tesla P40' clock=1531 clock_max=1531 power=190 \
	power_limit=250 temperature=68 fan=0 slowdown=92
server_set llama-server token_seconds=0.02 \
	load_log='load_tensors: offloaded 41/41 layers to GPU'
server llama-server -m /models/tiny.gguf -ngl 99
start_node
for _ in {1..15}; do
	request tokens=32
done

card 0 temperature=92 reasons=0x60 clock=405 power=95
server_set llama-server token_seconds=0.08
traffic tokens=64 pause=0.2
within 85 has_fault 'therm|heat|hot|temperature' || true
within 10 proposed_plan restart || true

report
table offload
has_fault 'therm|heat|hot|temperature' || fail "no fault names the heat"
names_cure() {
	fault_details gpu/0 | finds -Ei 'cool|airflow|fans'
}
# While drover watches the fault for 15 s, its advice is to wait.
within 30 names_cure || fail "the cure is missing"
if proposed_plan restart; then
	fail "a restart is offered, although it cannot help"
fi
