#!/bin/bash
# Everyday situations from public reports that wake nobody: a second Ollama on
# the router's port, a base URL without /v1, and a client whose timeout cuts off
# three responses.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/alive-trial.sh"
export url=http://127.0.0.1:11434

noted() {
	{ droverctl doctor || true; } | tee "$work/doctor.log" | finds -iE "$1"
}

# drover can skip a request in the second in which it has started.
is_request_listed() {
	output_has tiny droverctl requests && return
	post chat/1 /api/generate '{"model": "tiny", "prompt": "a",
	    "options": {"num_predict": 16}}'
	return 1
}

serve ollama
real_start ollama 11435
run_drover
real_url=$url real_models large
await 'the log to be followed' is_request_listed

for _ in 1 2 3; do
	post chat/1 /chat/completions '{"model": "tiny",
	    "messages": [{"role": "user", "content": "a"}]}'
done
expect 'the wrong path' within 60 noted '/chat/completions'
expect 'no count of those requests' output_lacks /chat/completions \
    droverctl -j requests

# On a busy machine, the first timeout could otherwise expire during the load.
post chat/1 /api/generate '{"model": "large"}'
for _ in 1 2 3; do
	post chat/1 /api/generate '{"model": "large", "prompt": "a",
	    "options": {"num_predict": 3000}}' --max-time 10
done
expect 'the cancellations' within 60 noted ' 3 requests .* cancelled'

reject 'an alert about the unused router' notified 'listen'
reject 'an alert about the requests' notified 'requests\.'
