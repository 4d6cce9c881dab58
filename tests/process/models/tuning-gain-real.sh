#!/bin/bash
# With a trained model on one core, a real Ollama serves more with two slots than
# with its default of one.  A trial against a peer finds that gain, and no client
# fails.  Each server needs an idle core.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/tuning-library.sh"

real_install
trained_install
port=$(free_port) peer=$(free_port)
for each in "$port" "$peer"; do
	real_command ollama "$each" OMP_NUM_THREADS=1 MKL_NUM_THREADS=1
done
printf 'FROM %s\nPARAMETER num_thread 1\n' "$trained/smol.gguf" \
    >"$work/Modelfile"
collect_interval=1s found_cluster "${tuning[@]}" 'backends:' \
    "$(kind=ollama entry tuned "$port" "$work/ollama-$port" slots)" \
    "$(kind=ollama entry peer "$peer" "$work/ollama-$peer")"
for each in "$port" "$peer"; do
	real_url=http://127.0.0.1:$each
	await 60 'Ollama to respond' answers_at "$real_url/api/version"
	HOME=$work OLLAMA_HOST=127.0.0.1:$each "$real/bin/ollama" create smol \
	    -f "$work/Modelfile" >"$work/create.log" 2>&1
	real_post /api/generate '{"model": "smol"}' >/dev/null
done
await 120 'both backends to serve' has n1 models \
    '[.models[] | select(.state == "loaded")] | length == 2'

router=$(router_of n1)
start clients python3 "$tests/helpers/busy-clients.py" "${router#*:}" smol 8 \
    "$work/stop"
clients=$last
await 1800 'the trial to end' trial '.state | test("succeeded|rolled|failed")'
jq -r .end_reason "$work/trial"
trial '.state == "succeeded" and .device == "slots=2"' ||
    fail 'the second slot was not kept'
touch "$work/stop"
wait "$clients" || fail 'requests were lost'
cat "$work/clients.log"
