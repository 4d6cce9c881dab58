#!/bin/bash
# One model of a real Ollama fails for a direct client, while another one works.
# First, a model that was added a moment ago cannot be loaded.  Then the runner
# of a third model deadlocks.  drover reads the server's port.
#
# Right outcome: each failure causes an alert, and affects only its own model.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"
. "$tests/lib/capture-library.sh"
export url=http://127.0.0.1:11434

hang=$bin/../tests/real-hang
[ -x "$hang" ] || not_applicable "code that hangs is for x86-64 only"

# chat MODEL
chat() {
	post chat/1 /api/generate '{"model": "'"$1"'", "prompt": "a",
	    "options": {"num_predict": 8}}'
}

embed() {
	post index/1 /api/embed "$1" --max-time 20
}

start_capture
serve ollama
run_drover
await_capture ollama
real_url=$url real_models vectors
embed '{"model": "vectors", "input": "a"}'
runner=$(pgrep -f "runner .*--model $work/")
chat tiny

real_url=$url real_models large
truncate -s 4000000 "$(find "$work/ollama-models/blobs" -type f \
    -size "$(stat -c %s "$real/large.gguf")c")"
# Space the requests, so that they do not count as an SDK's retries.
for _ in 1 2 3; do
	chat large
	sleep 3
done
await 'an alert about the new model' notified large
# The alert also lists the recent changes, such as a new model.
expect 'no blame for a working model' output_lacks -E 'tiny|vectors' \
    jq -R 'sub("^[^ ]+ "; "") | fromjson | del(.differences)' "$work/notified"

# The computing thread can be recognized only while it works.
repeat batch 0 embed "$(jq -n '{model: "vectors",
    input: [range(20) | "a b " * 50]}')"
"$hang" "$runner" wait
await_within 180 'an alert about the hang' notified 'stuck|hung'
expect 'the name of the hung model' notified 'model vectors[^ ]* has been idle'
await 'the unavailable model' fault_says 'replica of ([^ ]+, )*vectors'
for port in 11434 11435; do
	expect "a response from the other model on port $port" \
	    output_has '"done":true' curl -s -m 60 127.0.0.1:$port/api/generate \
	    -d '{"model": "tiny", "prompt": "a", "options": {"num_predict": 8}}'
done
expect 'an outage of only one model' fault_says 'replica of vectors:latest: '

await 'a plan' proposed 'restart|recover'
plan=$(proposed 'restart|recover') || fail 'the plan has ended'
droverctl approve "$plan" </dev/null
await_within 120 'the hung model to respond' output_has '"embeddings"' \
    curl -s -m 5 $url/api/embed -d '{"model": "vectors", "input": "a"}'
