#!/bin/bash
# The router holds only a few kilobytes for a client that has stopped reading,
# whatever the kind of response, and does not blame the backend for the pause.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/router-library.sh"
command -v openssl >/dev/null || skip "openssl is not installed"

helper=$tests/helpers/slow-reader.py
mock_server backend ollama 0 mock version=0.9.6 loaded=1 disable=/v1/messages
python3 "$helper" replies | mock_set backend @-
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes \
    -days 2 -subj /CN=localhost -keyout "$work/key.pem" \
    -out "$work/certificate.pem" 2>/dev/null

has_model() {
	curl -sSk "$1://127.0.0.1:$router_port/api/tags" | finds mock
}

# check plain|tls SCHEME [LINE...]: use a new router, whose heap has no free
# memory that could hide the growth.
check() {
	router_run "${@:3}" '  workers: 1' '  silence_time: 3s' \
	    backends: '  - name: mock' '    kind: ollama' '    slots: 256' \
	    "    url: $mock_url" \
	    routes: '  - cache: true' '    tpot: 10s' '    ttft: 1m'
	await "the router to list the model" has_model "$2"
	await "the weights of the model" knows_weights 1
	await "the router's process id" pid_of router
	python3 "$helper" read "$router_port" "$(pid_of router)" "$1" \
	    2>"$work/readers.log" ||
	    fail "slow readers over $2: $(tail -n 1 "$work/readers.log")"
	if grep '"state":"failed"\|"resumed"' "$work/state/access.log"; then
		fail "a slow reader was mistaken for a hung backend"
	fi
	kill "$droverd"
	wait "$droverd"
	rm -r "$work/run"
}

check plain http
check tls https "  certificate: $work/certificate.pem" "  key: $work/key.pem"
