#!/bin/bash
# The SDKs of OpenAI and Anthropic accept translated reasoning and tool calls.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

stand_in_install
start mock python3 "$tests/helpers/endpoint-server.py" tiny
await 20 'the mock to listen' grep -q '^[0-9]' "$work/mock.log"
router_run 'backends:' '  - name: mock' \
    "    url: http://127.0.0.1:$(head -n 1 "$work/mock.log")"
await 30 'the router to serve the model' model_answers
(cd "$stand_in" &&
    ./node "$DROVER_SOURCE/tests/real/strict.mjs" "$router" tiny) ||
    fail 'an SDK does not accept a response'
