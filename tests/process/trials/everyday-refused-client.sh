#!/bin/bash
# Two clients of a real Ollama have been served.  One after the other, they are
# switched to a model's name that does not exist, and keep trying.
#
# Right outcome: a minor fault comes first.  Later, each client causes an alert.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"
time_scale 15

# chat ADDRESS MODEL
chat() {
	post chat/1 /api/generate '{"model": "'"$2"'", "prompt": "a",
	    "options": {"num_predict": 4}}' --interface "$1"
}

# drover can skip a request in the second in which it has started.
is_served() {
	chat "$1" tiny
	within 5 output_has "$1" droverctl -j requests
}

serve ollama
run_drover
await 'the first client' is_served 127.0.0.2
await 'the second client' is_served 127.0.0.3

repeat first 3 chat 127.0.0.2 tinny
await 'a minor fault' fault_says 'status 404'
reject 'an early alert' notified .
repeat second 3 chat 127.0.0.3 tinny
await_within 90 'an alert about the first client' notified '127\.0\.0\.2'
await_within 90 'an alert about the second client' notified '127\.0\.0\.3'
reject 'a plan' proposed .
