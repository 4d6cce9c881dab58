#!/bin/bash
# A client that bypasses the router stops reading its response.  Ollama cannot
# unload that model, so the requests for another one time out.  The alert must
# name the client, and the plan must restore service.
#
# Known limit: drover ignores a client that gives up within 30 s while its model
# is not loaded, unless it has waited four times as long as a load takes.  The
# client's timeout is therefore derived from that time.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"

serve ollama OLLAMA_MAX_LOADED_MODELS=1
run_drover
real_models vectors
body='{"model": "vectors", "input": "a"}'
timeout=60
is_served() {
	post rag/1 /api/embed "$body" --max-time $timeout
	tail -n 1 "$work/results" | finds ' 200 '
}
since=$SECONDS
await 'the second model' is_served
timeout=$((5 * (SECONDS - since + 2)))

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
repeat rag 1 is_served
observe 180 notified .
expect 'the client' notified "pid $reader.*stopped reading"
await 'a plan' proposed .
droverctl approve "$(proposed .)" </dev/null
await_within 180 'service to return' is_served
