#!/bin/bash
# A real Ollama and a real llama-server are stopped when idle, and started by
# the requests of ordinary clients.  This follows drover-sleep(7).
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/healing-library.sh"

real_install
cleanup_test() {
	real_end
}
real_start ollama 0
ollama_port=$real_port
kill "$real_pid"
await "Ollama to exit" gone "$real_pid"
llama_port=$(free_port)
real_command llama-server "$llama_port" --alias small
router=127.0.0.1:$(free_port)
cat >"$work/drover.conf" <<END
node:
  name: n1
router:
  listen: $router
  peers: ""
backends:
  - name: ollama
    url: http://127.0.0.1:$ollama_port
    command: $work/ollama-$ollama_port
    idle_stop: 5s
  - name: llama
    url: http://127.0.0.1:$llama_port
    command: $work/llama-server-$llama_port
    idle_stop: 5s
END

are_stopped() {
	backend_is asleep ollama && backend_is asleep llama &&
	    ! answers_at "127.0.0.1:$ollama_port/api/version" &&
	    ! answers_at "127.0.0.1:$llama_port/health"
}
client() {
	HOME=$work OLLAMA_HOST=$router "$real/bin/ollama" "$@" </dev/null
}
generate() {
	curl -fsS --noproxy '*' -w '\n%{time_total}\n' "$router/api/generate" \
	    -d "{\"model\": \"$1\", \"prompt\": \"hi\", \"stream\": false,
	    \"options\": {\"num_predict\": 2}}" | tee -a "$work/responses" |
	    grep -q '"done": *true'
}

launch
await_within 120 "both servers to be stopped" are_stopped
"$ctl" backends
client list | tee "$work/list"
[ "$(grep -c '^\(tiny\|small\):latest' "$work/list")" = 2 ] ||
    fail "the models are not listed"
client show tiny
are_stopped || fail "listing the models started a server"
generate small || fail "llama-server was not started"
backend_is asleep ollama || fail "Ollama was started for another model"
# Without a prompt, the client only loads the model.
client run tiny "" || fail "Ollama was not started"
generate tiny || fail "Ollama does not generate"

# The core restarts without the list of models.
await_within 120 "both servers to be stopped again" are_stopped
finish
launch
await "the models to be listed again" backend_is up llama
generate small || fail "no response after a restart of droverd"
await_within 120 "both servers to be stopped once more" are_stopped
"$ctl" start n1/ollama -r "to pull a model"
await "Ollama to be up" backend_is up ollama
output_lacks -E 'backend\.|model\.' "$ctl" faults || fail "a fault was raised"
grep -v '^{' "$work/responses"
finish
