#!/bin/bash
# Ollama often cannot parse the model's tool calls.  Four of Codex CLI's streams
# end early, and two of three requests of a script get status 500.  Both retry,
# while a person chats.  The server is a mock, because the test model's calls
# are always valid.
# Source: github.com/ollama/ollama, issues 12064, 12884, 14834, 17276 and 17638;
# github.com/continuedev/continue, issue 10221 and pull request 11870.
# Right outcome: as with a direct connection, Codex runs its tool call, each of
# the script's tasks succeeds within three attempts, and every chat completes,
# at most 8 s later.  The access log shows the broken streams, the trace names
# the parser's error, and no fault says that the server or the model is broken.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

cat >"$work/faulty.py" <<'END'
import importlib, io, itertools, json, sys
from http.server import ThreadingHTTPServer
from unittest.mock import patch

# The module would otherwise start its server when it is imported.
sys.path.insert(0, sys.argv[2])
with patch("http.server.ThreadingHTTPServer"):
    base = importlib.import_module("shared-server")

ERROR = ("error parsing tool call: raw='{\"path\":\"a.txt\"]', "
         "err=invalid character ']' after object key:value pair")
streams, tasks = itertools.count(1), itertools.count(1)


def responses(text, call, tokens):
    parts = base.responses(text, call, tokens)
    if not call or next(streams) > 4:
        yield from parts
        return
    # In this API, Ollama drops an error that follows the first token.
    print("stream cut", flush=True)
    yield next(parts)
    yield base.event("response.output_item.added", output_index=0, item={
        "type": "message", "id": "msg_0", "role": "assistant", "content": []})
    yield base.event("response.output_text.delta", item_id="msg_0",
                     output_index=0, content_index=0, delta="Let me see.")


class Handler(base.Handler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if (self.path.startswith("/api/chat") and json.loads(body).get("tools")
                and next(tasks) % 3):
            error = json.dumps({"error": ERROR}).encode()
            self.send_response(500)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(error)))
            self.end_headers()
            self.wfile.write(error)
            return
        connection, self.rfile = self.rfile, io.BytesIO(body)
        try:
            super().do_POST()
        finally:
            self.rfile = connection


base.STREAMS["/v1/responses"] = responses
ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
END

start_parser() {
	start "parser-$1" python3 -B "$work/faulty.py" "$1" "$tests/lib"
	await 'the mock' answers_at "http://127.0.0.1:$1/api/version"
}

# run_task URL ID
run_task() {
	local attempt
	for attempt in 1 2 3; do
		curl -sSN --max-time 20 -A script/1 "$1/api/chat" \
		    -H "X-Request-Id: $2-$attempt" -d '{"model": "qwen3-coder",
		    "messages": [{"role": "user", "content": "Save the list."}],
		    "tools": [{"type": "function", "function": {"name": "save",
		    "parameters": {"type": "object", "properties": {}}}}]}' |
		    finds '"done":true' && return
		# The script pauses before it retries.
		sleep 1.5
	done
	return 1
}

# run_clients NAME URL: Write the run time to $work/delay-NAME, and the failures
# to $work/failures-NAME.
run_clients() {
	local pid since task
	since=$(now_ms)
	agent_seconds=45 run_agent "codex-$1" codex "$2" \
	    'What do the notes say?' &
	pid=$!
	for task in 1 2 3 4 5 6 7 8; do
		run_task "$2" "task-$1-$task" >/dev/null || echo "task $task"
		chat "$2" "chat-$1-$task" Hello || echo "chat $task"
	done >"$work/failures-$1"
	wait "$pid"
	echo $(($(now_ms) - since)) >"$work/delay-$1"
}

# Some requests do fail, so requests.failing would be true.
server_not_broken() {
	local faults classes='backend\.(down|crash|stuck|badoutput)'
	faults=$(droverctl -j faults --closed) &&
	    ! finds -E "\"($classes|model\.(failing|unavailable))\"" \
	    <<<"$faults"
}

start_parser 11434
# drover would read this number from the processes of a real Ollama.
# shellcheck disable=SC2034 # for agent-library.sh
agent_backends=("  - {name: ollama, url: '$ollama', slots: 1}")
# shellcheck disable=SC2119
agent_node
start_parser 11500
run_clients direct http://127.0.0.1:11500 &
pid=$!
run_clients drover "$router"
wait "$pid"
show_agent codex-direct
show_agent codex-drover
grep -q "$intact" "$work/codex-direct.out" || fail 'Codex failed directly'
grep -q 'stream cut' "$work/parser-11500.log" || fail 'no stream was cut'
[ ! -s "$work/failures-direct" ] || fail 'a task or a chat failed directly'
direct=$(cat "$work/delay-direct") delay=$(cat "$work/delay-drover")
echo "== the clients took $direct ms directly, and $delay ms through drover"
echo "== failures through drover: $(xargs <"$work/failures-drover")"
show_requests
show route qwen3-coder
failed='(.status >= 500 or .outcome or .attempts > 1)'
stream=$(last_id ".path == \"/v1/responses\" and $failed")
task=$(last_id "(.id | startswith(\"task\")) and $failed")
show trace "$stream"
show trace "$task"
expect 'Codex completes' grep -q "$intact" "$work/codex-drover.out"
expect 'every task and chat completes' test ! -s "$work/failures-drover"
expect 'the clients are not delayed' test "$delay" -le $((direct + 8000))
expect 'the access log shows a broken stream' test "$stream" != null
expect "the trace names the parser's error" \
    output_has 'pars\|tool call' droverctl trace "$task"
expect 'the server is not called broken' server_not_broken
conclude
