#!/bin/bash
# A real Ollama with a trained model on one core serves more with two slots than
# with its default of one, but only on some processors.  Measure that gain without
# drover.  A trial against a peer must then keep a clear gain, undo a loss, and fail
# no client.  Each server needs an idle core.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/tuning-library.sh"

real_install
trained_install
printf 'FROM %s\nPARAMETER num_thread 1\n' "$trained/smol.gguf" \
    >"$work/smol.Modelfile"

# load_model PORT
load_model() {
	real_url=http://127.0.0.1:$1
	await 'Ollama to respond' answers_at "$real_url/api/version"
	HOME=$work OLLAMA_HOST=127.0.0.1:$1 "$real/bin/ollama" create smol \
	    -f "$work/smol.Modelfile" >"$work/create.log" 2>&1
	real_post /api/generate '{"model": "smol"}' >/dev/null
}

# tokens_per_second PORT: measure a server with four clients.
tokens_per_second() {
	local begin=$EPOCHREALTIME
	curl -f --no-progress-meter --noproxy '*' --parallel \
	    --parallel-immediate --parallel-max 4 \
	    "http://127.0.0.1:$1/v1/completions#[1-80]" \
	    -d '{"model": "smol", "prompt": "4711 1", "max_tokens": 32}' |
	    jq -s "map(.usage.completion_tokens) | add / (now - $begin)"
}

servers=() ports=() measurements=()
for slots in 1 2; do
	real_start ollama 0 OMP_NUM_THREADS=1 MKL_NUM_THREADS=1 \
	    OLLAMA_NUM_PARALLEL=$slots
	servers+=("$real_pid") ports[slots]=$real_port
	load_model "$real_port"
done
for slots in 1 2; do
	tokens_per_second "${ports[slots]}" >"$work/rate-$slots" &
	measurements+=($!)
done
for each in "${measurements[@]}"; do
	wait "$each" || fail 'a direct request failed'
done
kill "${servers[@]}"
gain=$(jq -s '(.[1] / .[0] - 1) * 100 | round' "$work"/rate-[12])
echo "without drover, the second slot gains $gain%"

port=$(free_port) peer=$(free_port)
for each in "$port" "$peer"; do
	real_command ollama "$each" OMP_NUM_THREADS=1 MKL_NUM_THREADS=1
done
# The shortest measurement windows contain only eight responses, and are too
# noisy to show the gain.  An interval of 30 minutes gives windows of 30 s.
collect_interval=1s found_cluster "${tuning[@]/100s/30m}" 'backends:' \
    "$(kind=ollama entry tuned "$port" "$work/ollama-$port" slots)" \
    "$(kind=ollama entry peer "$peer" "$work/ollama-$peer")"
load_model "$port"
load_model "$peer"
await_within 120 'both backends to serve' has n1 models \
    '[.models[] | select(.state == "loaded")] | length == 2'

router=$(router_of n1)
start clients python3 "$tests/helpers/busy-clients.py" "${router#*:}" smol 8 \
    "$work/stop"
clients=$last
await_within 1800 'the trial to end' \
    trial '.state | test("succeeded|rolled|failed")'
jq -r .end_reason "$work/trial"
if [ "$gain" -ge 15 ]; then
	trial '.state == "succeeded" and .device == "slots=2"' ||
	    fail 'the second slot was not kept'
else
	echo 'NOT RUN: keeping a gain, because this processor has no clear one'
	[ "$gain" -gt 0 ] || trial '.state == "rolled-back"' ||
	    fail 'the second slot was not undone'
fi
touch "$work/stop"
wait "$clients" || fail 'requests were lost'
cat "$work/clients.log"
