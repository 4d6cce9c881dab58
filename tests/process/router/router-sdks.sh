#!/bin/bash
# The SDKs of OpenAI and Anthropic accept translated reasoning and tool calls.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/real.sh"
. "$tests/lib/router-library.sh"

stand_in_install
mock_server mock vllm 0 tiny cpu=0 tools=true thinking=1 tokens=2 \
    prompt_tokens=321 disable=/v1/messages,/v1/responses
router_run 'backends:' '  - name: mock' "    url: $mock_url"
await 'the router to serve the model' model_answers
(cd "$stand_in" &&
    ./node "$DROVER_SOURCE/tests/real/strict.mjs" "$router" tiny) ||
    fail 'an SDK does not accept a response'
