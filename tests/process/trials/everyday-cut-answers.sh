#!/bin/bash
# A model's own num_predict cuts off every response to a direct client of a real
# Ollama.
#
# Right outcome: status or doctor names the limit.  There is no alert.
#
# Known limit: only the router knows that the client has set no limit itself.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"
export url=http://127.0.0.1:11434

is_cut() {
	output_has '"done_reason":"length"' curl -s $url/api/generate \
	    -d '{"model": "brief", "prompt": "a"}'
}

# drover can skip a request in the second in which it has started.
is_served() {
	is_cut && within 5 output_has brief droverctl requests
}

serve ollama
run_drover
expect 'the new model' output_has success curl -s $url/api/create \
    -d '{"model": "brief", "from": "tiny", "parameters": {"num_predict": 4}}'
await 'a request in the log' is_served
for _ in 1 2 3 4 5; do
	expect 'a cut response' is_cut
done
known_limit 'a report of the limit' within 20 reported num_predict
reject 'an alert' notified .
