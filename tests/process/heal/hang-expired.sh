#!/bin/bash
# A spinning runner is detected although its request has outlasted the model's
# keep-alive time, after which the model gets no canary.
OLLAMA_KEEP_ALIVE=8s exec bash "$(dirname "$0")/hang-real.sh" "$1" \
    -s 'ollama old-ollama' -f loop -c none
