#!/bin/bash
# A direct client leaves a stream while Ollama is writing to it, and Ollama
# never releases its slot (ollama#17131).  The next client waits without a time
# limit, while another loaded model works.  There must be an alert, and the
# first plan must restore service.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

serve ollama OLLAMA_NUM_PARALLEL=1
export url=http://127.0.0.1:11434
run_drover
sed 's/general\.name/general.nome/' "$real/tiny.gguf" >"$work/another.gguf"
printf 'FROM %s\nPARAMETER num_thread 1\n' "$work/another.gguf" >"$work/another"
HOME=$work "$real/bin/ollama" create another -f "$work/another" \
    >"$work/create.log" 2>&1
is_served() {
	post chat/1 /api/generate '{"model": "'"$1"'", "prompt": "a",
	    "options": {"num_predict": 4}}' --max-time "${2:-10}"
	tail -n 1 "$work/results" | finds ' 200 $'
}
await 'one model' is_served another
await 'the other' is_served tiny

# The slot is lost in a race, so leave streams until one gets no response.
python3 -c 'import json, sys, urllib.request
body = json.dumps({"model": "tiny", "prompt": "a",
    "options": {"num_predict": 1500}}).encode()
for _ in range(2000):
    try:
        with urllib.request.urlopen(sys.argv[1], body, timeout=8) as response:
            response.readline()
    except TimeoutError:
        sys.exit(0)
sys.exit(1)' "$url/api/generate" || fail 'this Ollama loses no slot'
start waiter is_served tiny 0
observe 100 notified .
expect 'the alert' notified backend.stuck
# An older Ollama keeps idle connections to its runners, which hides the cause.
if pgrep -x llama-server >/dev/null; then
	expect 'the cause' notified 'abandoned stream'
fi
await 'a plan' proposed .
plan=$(proposed .)
droverctl -j plan "$plan" >"$work/plan.json"
expect 'a restart without an unload' jq -e '[.steps[].operation] |
    index("backend.restart") and (index("model.unload") | not)' \
    "$work/plan.json"
droverctl approve "$plan" </dev/null
await 'service to return' is_served tiny
