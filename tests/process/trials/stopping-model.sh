#!/bin/bash
# A direct client stops reading its response, and someone unloads its model,
# which Ollama then shows as "Stopping...".  Direct requests for that model time
# out.  The alert must name the client, and the plan must restore service.
# With ROUTED=1, those requests go through the router.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

serve ollama OLLAMA_NUM_PARALLEL=1
run_drover
server=http://127.0.0.1:11434
[ -n "${ROUTED:-}" ] || export url=$server
is_served() {
	post chat/1 /api/generate '{"model": "tiny", "prompt": "a",
	    "options": {"num_predict": 4}}' --max-time 10
	tail -n 1 "$work/results" | finds ' 200 $'
}
await 'the model' is_served

# Small buffers make the server block after a few tokens.
echo 4096 4096 4096 >/proc/sys/net/ipv4/tcp_wmem
echo 4096 32768 32768 >/proc/sys/net/ipv4/tcp_rmem
start reader python3 -u -c 'import signal, urllib.request
response = urllib.request.urlopen("http://127.0.0.1:11434/api/generate",
    b"""{"model": "tiny", "prompt": "a", "logprobs": true, "top_logprobs": 20,
    "options": {"num_predict": 3000}}""")
print("reading")
signal.pause()'
reader=$last
await 'the response' grep -q reading "$work/reader.log"
curl -sf -o /dev/null "$server/api/generate" \
    -d '{"model": "tiny", "keep_alive": 0}'
repeat chat 1 is_served
observe 100 notified .
expect 'the client' notified "pid $reader.*stopped reading"
await 'a plan' proposed .
plan=$(proposed .)
droverctl -j plan "$plan" >"$work/plan.json"
expect 'a restart without an unload' jq -e '[.steps[].operation] |
    index("backend.restart") and (index("model.unload") | not)' \
    "$work/plan.json"
droverctl approve "$plan" </dev/null
await 'service to return' is_served
