#!/bin/bash
# hang-real at length: each server, each way to hang and each kind of caller
# twenty times, and long prompts, which are no hangs.
exec bash "$(dirname "$0")/hang-real.sh" "$1" -n "${DROVER_TRIALS:-20}" \
    -s 'ollama old-ollama llama-server' -c 'retry leave none' \
    -f 'prompt stop runner wait loop'
