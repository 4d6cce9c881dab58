#!/bin/bash
# drover gives the same responses as a real Ollama, new or old, and a real
# llama-server, including for invalid requests.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

real_install
real_start llama-server 0 --alias llama
llama=$real_url

# compare NAME=URL...: start a router and compare it with these servers.
compare() {
	router_run 'backends:' '  - name: llama' "    url: $llama" \
	    '  - name: ollama' "    url: $real_url"
	await 'the first model' output_has '"llama:latest"' \
	    curl -sS "$router/api/tags"
	await 'the second model' output_has '"tiny:latest"' \
	    curl -sS "$router/api/tags"
	python3 "$DROVER_SOURCE/tests/real/answers.py" \
	    "$DROVER_SOURCE/tests/real/answers.table" \
	    "$DROVER_SOURCE/tests/real/answers.open" "$router" "$@" ||
	    fail 'drover does not respond as the server does'
	kill -TERM "$droverd"
	wait "$droverd" || fail "droverd exited with status $?"
	# The next router must not remember these backends.
	rm -rf "$work/run" "$work/state"
}

real_start ollama 0
real_models vectors tools
compare "ollama=$real_url" "new-ollama=$real_url" "llama-server=$llama"

# Older versions report the same errors differently.
# shellcheck disable=SC2034 # for real.sh
real_ollama=$real/bin/old-ollama
real_start ollama 0
compare "ollama=$real_url"
