#!/bin/bash
# A real vLLM transcribes speech through the router.  It cannot generate text,
# which is not a fault.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"
command -v espeak-ng >/dev/null || skip "espeak-ng is not installed"
trained_install

port=$(free_port)
vllm_command whisper "$port" --max-num-seqs 1 --max-num-batched-tokens 2048
# Keep process titles from overwriting the mark that the cleanup looks for.
start vllm env SPT_NOENV=1 "$work/vllm-$port"
server=$last
await_within 1500 "vLLM to start" eval \
    'gone $server || answers_at "http://127.0.0.1:$port/health"'
! gone "$server" || fail "vLLM has exited"
router_run "backends: [{name: vllm, url: \"http://127.0.0.1:$port\"}]"
await "the model" output_has whisper curl -sS --noproxy '*' \
    "$router/v1/models"

espeak-ng -v en-us -s 130 -w "$work/speech.wav" 'Good morning, how are you?'
for stream in false true; do
	curl -sS --noproxy '*' -m 600 "$router/v1/audio/transcriptions" \
	    -F "file=@$work/speech.wav" -F model=whisper:latest -F language=en \
	    -F stream=$stream | tee "$work/response"
	grep -qi morning "$work/response" || fail "the transcript is wrong"
done
output_lacks -E 'fault.opened.*(backend|model)\.' \
    "$bin/droverctl" -d "$work/run" events || fail "vLLM has a fault"
