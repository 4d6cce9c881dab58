#!/bin/bash
# drover lists the servers and other programs on NVIDIA and AMD cards, also
# in the report that drover-gpus(7) asks for.  A slow start of the driver is no
# fault, but a braked clock and a lost card are.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/gpu-library.sh"
time_scale 10

# has_row TABLE CONDITION
has_row() {
	table "$1" | jq -e "select($2)"
}

nvidia_cards 2
amd_card
server_set llama-server models=coder size=4096 cards=amd0
server_set vllm models=large held=22000 cards=1
server ollama OLLAMA_NUM_PARALLEL=2 serve
server llama-server -m '/models/a coder.gguf' -ngl 99
server vllm serve large
start_node
for model in tiny coder large; do
	await "a response from $model" request model=$model
done
hold_gpu game 0 2048 30 graphics
for holder in '0 ollama 9216' '1 vllm 22000' '2 llama-server 4096' \
    '0 game 2048'; do
	read -r gpu name mib <<<"$holder"
	await "$name on gpu/$gpu" has_row gpu_process ".gpu == \"gpu/$gpu\"
	    and .backend + .program == \"$name\" and .memory == $mib * 1048576"
done
await 'the used memory' has_row device \
    '.name == "gpu/0" and .used == (400 + 9216 + 2048) * 1048576'
await 'the share of tiny' has_row offload \
    '.model == "tiny:latest" and .gpu_share == 100'

report_command=$(sed -n '/^(droverstat/,/drover-gpus.txt$/p' \
    "$DROVER_SOURCE/man/drover-gpus.7")
# Hide the machine's own tools, which would query its real cards.
mkdir "$work/tools"
ln -s "$bin/droverstat" "$(type -P tee)" "$(type -P grep)" "$work/tools"
(cd "$work" && PATH=$work/tools "$BASH" -c "$report_command" >report.log)
no_match '^droverstat' "$work/drover-gpus.txt" || fail 'droverstat has failed'
no_match -E '^(disk|filesystem)/' "$work/drover-gpus.txt" ||
    fail 'the report has other devices'
for line in '^n1 +[0-9]+\.[0-9]+\.' \
    'gpu/0 +n1 +NVIDIA' 'gpu/2 +n1 +2400 +3000' \
    'gpu/0 .*game .*2.0G +30' \
    'tiny:latest +ollama +n1 +100' 'nvidia-smi: .*not found'; do
	grep -qE "$line" "$work/drover-gpus.txt" ||
	    fail "the report lacks $line"
done

nvml_delay nvmlInit_v2 5
reboot_node
await 'the memory to be free' has_row device \
    '.name == "gpu/0" and .used == 400 * 1048576'
[ "$(server_starts vllm)" = 2 ] || fail 'vLLM was not started once more'
card 0 busy=96 clock=700 reasons=0x88
await gpu.clock has_fault 'gpu.clock minor n1 gpu/0 .*700 of 3000 .*brake'
has_clock_advice() {
	fault_details gpu.clock | finds 'next action  *check the power supplies'
}
await 'the next action' has_clock_advice
output_lacks process/gpu ctl faults --closed || fail 'the slow start is a fault'
nvml_result '*' 15 1
await 'the notification' notified 'gpu\.lost'
