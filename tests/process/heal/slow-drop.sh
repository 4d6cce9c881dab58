#!/bin/bash
# A few routed responses show a model's usual speed.  After a restart of
# droverd, much slower direct ones must raise a fault.  The server is a mock.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"

ctl() {
	"$bin/droverctl" -d "$work/run" "$@"
}

run_drover() {
	router_run backends: '  - name: a' "    url: $mock_url" \
	    "    log: $work/a.log"
	await 'the model' output_has 'llama3.*loaded' \
	    "$bin/droverstat" -d "$work/run" -t model -c name,state
}

ask() {
	curl -sf --noproxy '*' -o /dev/null \
	    "$1/api/generate" -d '{"model": "llama3", "prompt": "a",
	    "options": {"num_predict": 8}}'
}

# An overloaded router's timings are ignored, so more requests may be needed.
has_baseline() {
	ask "$router" && sleep 1 && test -s "$work/state/speeds"
}

is_reported() {
	ask "$mock_url" &&
	    output_has 'llama3.* tokens/s, down from its usual' ctl -j faults
}

mock_server a ollama 0 llama3 loaded=1 token_time=0.005 log=true \
    version=0.33.0
run_drover
await 'the usual speed' has_baseline
kill "$droverd"
wait "$droverd"
mock_set a '{"token_time": 0.8}'
run_drover
await_within 90 'the fault' is_reported

has_breakdown() {
	{ ctl doctor || true; } | tr -s ' \n' ' ' | tee "$work/doctor.log" |
	    finds 'speed: llama3[^ ]* took .* s generating'
}
await 'the breakdown' has_breakdown
