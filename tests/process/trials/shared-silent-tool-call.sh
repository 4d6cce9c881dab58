#!/bin/bash
# The model takes 47 s to write a large tool call for Claude Code, and Ollama
# sends nothing until the call is complete.  A chat waits for the only slot.
# Users report streams that stall after the first words.  The server is a mock,
# because the test model's calls are short.
# Source: github.com/ollama/ollama, issues 14858, 16279 and 13581;
# github.com/rrg92/powershai, issue 44; github.com/agegr/pi-web, issue 430.
# Right outcome: the call is generated once, and Claude Code runs it and sends
# the result.  Both clients finish at most 5 s later than directly.  The access
# log shows no failure, the chat's trace names its wait, and the server is not
# blamed.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

cat >"$work/writer.py" <<'END'
import importlib, sys, time
from http.server import ThreadingHTTPServer
from unittest.mock import patch

# The module would otherwise start its server when it is imported.
sys.path.insert(0, sys.argv[2])
with patch("http.server.ThreadingHTTPServer"):
    base = importlib.import_module("shared-server")


def messages(text, call, tokens):
    parts = base.messages(text, call, tokens)
    if not call:
        yield from parts
        return
    yield next(parts)
    yield base.event("content_block_start", index=0,
                     content_block={"type": "text", "text": ""})
    for word in "I will write the whole file now.".split():
        yield base.event("content_block_delta", index=0,
                         delta={"type": "text_delta", "text": word + " "})
        time.sleep(0.05)
    print("writing the call", flush=True)
    end = time.monotonic() + 47
    while time.monotonic() < end:
        # A real server uses the processor while it generates.
        sum(range(200000))
        time.sleep(0.01)
    yield base.event("content_block_stop", index=0)
    for part in parts:
        yield part.replace('"index": 0', '"index": 1')


base.STREAMS["/v1/messages"] = messages
ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])),
                    base.Handler).serve_forever()
END

start_writer() {
	start "writer-$1" python3 -B "$work/writer.py" "$1" "$tests/lib"
	await 'the mock' answers_at "http://127.0.0.1:$1/api/version"
}

# run_clients NAME URL PORT: Write the time from the start of the call until
# both clients have ended to $work/delay-NAME.
run_clients() {
	local pid since
	agent_seconds=75 run_agent "claude-$1" claude "$2" \
	    'What do the notes say?' "${brief[@]}" &
	pid=$!
	await 'the tool call' grep -q writing "$work/writer-$3.log"
	since=$(now_ms)
	chat "$2" "chat-$1" 'Good morning' || echo "== $1: the chat failed"
	wait "$pid"
	echo $(($(now_ms) - since)) >"$work/delay-$1"
}

start_writer 11434
# drover would read this number from the processes of a real Ollama.
# shellcheck disable=SC2034 # for agent-library.sh
agent_backends=("  - {name: ollama, url: '$ollama', slots: 1}")
# shellcheck disable=SC2119
agent_node
start_writer 11500
run_clients direct http://127.0.0.1:11500 11500 &
pid=$!
run_clients drover "$router" 11434
wait "$pid"
show_agent claude-direct
show_agent claude-drover
grep -q "$intact" "$work/claude-direct.out" || fail 'the agent failed directly'
direct=$(cat "$work/delay-direct") delay=$(cat "$work/delay-drover")
echo "== the clients took $direct ms directly, and $delay ms through drover"
show_requests
show trace "$(last_id '.path == "/v1/messages" and .duration_ms > 40000')"
show_trace chat-drover
expect 'Claude Code completes' grep -q "$intact" "$work/claude-drover.out"
expect 'the chat completes' grep -q '"done":true' "$work/chat-drover.out"
expect 'the call is generated once' \
    test "$(grep -c writing "$work/writer-11434.log")" -eq 1
expect 'the clients are not delayed' test "$delay" -le $((direct + 5000))
expect 'the access log shows no failure' test "$(last_id '
    (.path == "/v1/messages" or .path == "/api/chat") and
    (.status != 200 or .outcome or .attempts > 1)')" = null
expect "the chat's trace names the wait" \
    output_has 'queue\|waiting' droverctl trace chat-drover
expect 'the server is not blamed' server_not_blamed
conclude
