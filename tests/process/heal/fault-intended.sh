#!/bin/bash
# A model on the CPU is shown everywhere, and can be marked as intended.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/gpu-library.sh"

no_fault() {
	! has_fault model.offgpu
}

is_marked() {
	ctl -j models | jq -e ".models[0].intended == \"$1\""
}

on_terminal() {
	script -qec "stty cols 80; $1" /dev/null </dev/null | tr -d '\r'
}

time_scale 10
nvidia_cards 1
server_set ollama share=0.5
server ollama serve
start_node
request
await 'the fault' has_fault 'model.offgpu minor'
fault=$(table fault | jq 'select(.class == "model.offgpu").id')
for command in 'ctl models' 'ctl status' 'droverstat -t model'; do
	# shellcheck disable=SC2086
	output_has '^tiny.* 50.0  *[a-z-]*[a-z]$' $command ||
	    fail "$command lacks the share or the reason: $($command)"
done
for command in 'droverctl models' 'droverctl status' 'droverstat -t offload'; do
	on_terminal "$command" >"$work/narrow"
	grep -E '^tiny.* (50.0|50%) +unexplained' "$work/narrow" |
	    finds -xE '.{1,80}' ||
	    fail "$command does not fit a terminal: $(cat "$work/narrow")"
done
output_has '^MODEL .* quantization .* context ' ctl models ||
    fail 'a pipe does not get all columns'
ctl doctor >"$work/doctor" || true
grep -A 1 'model.offgpu.*would fit the GPU memory' "$work/doctor" |
    finds 'fix: .*load the model again' ||
    fail "the doctor lacks the reason or the action: $(cat "$work/doctor")"
output_has '^drover_offload_gpu_share_ratio{.*tiny.*} 0.5$' droverstat -o ||
    fail 'the metrics lack the share'

output_has "^fault/$fault: tiny.* is intended to run on the CPU" \
    ctl fault intended "F$fault" --preview || fail 'the preview has no mark'
has_fault model.offgpu || fail 'the preview has ended the fault'
output_has "intended: 'mine' (entry [0-9]*); see droverctl fault thresholds$" \
    ctl fault intended "$fault" -r mine || fail 'the confirmation is wrong'
await_within 30 'the fault to end' no_fault
output_has 'fault.intended' ctl audit || fail 'the audit log lacks the action'

reboot_node
server_set ollama share=0.2
request
await 'the mark after a reboot' is_marked yes
output_has "^$fault  *tiny.* is intended" ctl fault thresholds ||
    fail 'the mark is not listed'
output_has '^FAULT  *threshold or mark ' ctl fault thresholds ||
    fail 'the heading is obscure'
ctl doctor >"$work/doctor" || true
grep -q '^note: models: tiny.* 20 % .*marked as intended' "$work/doctor" ||
    fail "the doctor has no note: $(cat "$work/doctor")"
no_fault || fail 'the fault has returned'

! ctl fault right 999 2>"$work/refused" || fail 'an unknown fault is accepted'
grep -q 'no such fault.*999.*(4071 ' "$work/refused" ||
    fail "the refusal is unclear: $(cat "$work/refused")"
ctl fault right "$fault" >/dev/null
await 'the fault to return' has_fault 'model.offgpu minor'
await_within 30 'the mark to go' is_marked no
! notified model.offgpu || fail "a minor fault was reported: $(notifications)"

server_set ollama share=0 \
    load_log='ggml_cuda_init: failed to initialize CUDA: unknown error'
unload
request
await 'the GPU error' has_fault 'model.offgpu major'
fault=$(table fault | jq -s 'map(select(.class == "model.offgpu").id) | max')
output_has "not end a major fault.*droverctl fault intended $fault$" \
    ctl fault wrong "$fault" -r mine || fail 'fault wrong gives no advice'
