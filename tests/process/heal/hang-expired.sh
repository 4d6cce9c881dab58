#!/bin/bash
# A model gets no canary once a request has held it beyond its keep-alive time.
# A spinning runner must still be detected, and a long prompt left alone.
OLLAMA_KEEP_ALIVE=8s exec bash "$(dirname "$0")/hang-real.sh" "$1" \
    -s ollama -f 'loop expiry' -c none
