#!/bin/bash
# Keep-alive comments are relayed, but they are not progress: a stream that
# consists of nothing else ends after router.silence_time.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"

launch_router 1 'silence_time: 10s' 'resume: false'
behave $((port_base + 1)) ping

# The backend would send comments for ten minutes.
start stream curl -sSN "127.0.0.1:$router_port/v1/completions" \
    -d '{"model": "mock", "stream": true, "prompt": "load 1 6000 100"}'
client=$last
await "a comment to reach the client" grep -q '^: ping' "$work/stream.log"
await_within 120 "the stream to end" gone "$client"
await "the reason in the access log" \
    grep -q 'was silent for too long' "$work/state/access.log"
