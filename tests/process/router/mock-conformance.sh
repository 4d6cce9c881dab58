#!/bin/bash
# The mocks of Ollama and llama-server accept and refuse the same requests as
# the real servers.  vllm-real.sh checks the mock of vLLM.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
real_install

for kind in ollama llama-server; do
	real_start $kind 0
	mock_server $kind $kind 0 tiny
	python3 "$DROVER_SOURCE/tests/real/protocol.py" tiny "$real_url" \
	    "$mock_url" || fail "the mock differs from $kind"
done
