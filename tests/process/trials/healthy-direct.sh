#!/bin/bash
# Ten healthy but unusual ways of using a real Ollama directly raise no fault.
# daemon/reach.sh has ten more, which concern networks.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"
export url=http://127.0.0.1:11434

# generate MODEL [MEMBERS [OPTIONS [CURL OPTION...]]]
generate() {
	post chat/1 /api/generate "{\"model\": \"$1\", \"prompt\": \"a\", ${2:-}
	    \"options\": {\"num_predict\": 16 ${3:-}}}" "${@:4}"
}

pull() {
	post pull/1 /api/pull "{\"model\": \"$1\", \"insecure\": true}" "${@:2}"
}

is_indexed() {
	post index/1 /api/embed '{"model": "vectors", "input": "a",
	    "keep_alive": 0}'
	within 10 output_has vectors droverctl requests
}

noted() {
	{ droverctl doctor || true; } | tee "$work/doctor.log" | finds "$1"
}

echo '1. The environment has variables of clients and of a later version'
serve ollama OLLAMA_KEEP_ALIVE=-1 OLLAMA_MODEL=tiny OLLAMA_FUTURE=1
run_drover
real_url=$url real_models vectors large
await 'the examination' noted 'it runs with'

echo '2. A model is unloaded after each request'
await_within 90 'the request in the log' is_indexed
echo '3. A much slower model follows a fast one'
for model in tiny tiny tiny large large large; do
	generate $model
done
echo '4. A client asks for another context size'
generate tiny '' ', "num_ctx": 512'
echo '5. A client stops a response'
generate large '' ', "num_predict": 3000' --max-time 2
echo '6. Requests wait for each other'
for _ in 1 2 3 4; do
	generate large &
	clients+=($!)
done
wait "${clients[@]}"
echo '7. A response outlasts the expiry of its model'
generate large '"keep_alive": 1,'
post chat/1 /api/generate '{"model": "large", "prompt": "a", "stream": false,
    "options": {"num_predict": 30000}}' --max-time 45
echo '8. A model is pulled twice, and the second pull changes nothing'
start registry python3 "$mock_program" registry "$work/registry.port" \
    "$work/ollama-models"
await 'the registry' test -s "$work/registry.port"
pull "127.0.0.1:$(<"$work/registry.port")/library/tiny"
pull "127.0.0.1:$(<"$work/registry.port")/library/tiny"
echo '9. A pull from a silent registry is interrupted'
start silent python3 -c 'import signal, socket
listener = socket.create_server(("127.0.0.1", 5001))
print("listening", flush=True)
signal.pause()'
await 'the silent registry' grep -q listening "$work/silent.log"
pull 127.0.0.1:5001/library/tiny --max-time 25
echo '10. A client keeps an idle connection'
exec 5<>/dev/tcp/127.0.0.1/11434
generate tiny

# The faults of the test's own machine, such as node.mem, do not count.
has_fault() {
	{ droverctl -j faults; droverctl -j faults --closed; } |
	    tee "$work/faults.log" | jq -se 'any(.[].faults[]; .open_ms != 0 and
	    .severity != "info" and
	    (.class | test("^(backend|clients|model|pull|requests|runner)")))'
}
observe 40 has_fault
reject 'a fault' has_fault
expect 'no note on a working setting' output_lacks OLLAMA_ droverctl status
expect 'the briefly loaded model to count as used' jq -e \
    'any(.model == "vectors:latest" and .used)' \
    "$work/state/model-use-ollama.json"
