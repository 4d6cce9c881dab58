#!/bin/bash
# A model needs 12 s to load, but an application gives up after 6 s and retries.
# Ollama aborts the load whenever its client disconnects, so all four attempts
# fail.  A person without a timeout then starts a chat.  The server is a mock,
# because the test model loads too quickly.
# Source: github.com/ollama/ollama, issues 8006 and 9625;
# github.com/danny-avila/LibreChat, issue 3330; github.com/gluonfield/enchanted,
# issue 105; github.com/ParisNeo/lollms_hub, pull request 37.
# Right outcome: the chat completes at most 3 s later than directly.  The traces
# of the chat, if it was slow, and of the last abandoned attempt say that the
# model was loading.  The server is not blamed.
. "$(dirname "$0")/../lib/library.sh"
without_agents=yes . "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

cat >"$work/loader.py" <<'END'
import json, select, sys, threading, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

NAME = "qwen3-coder:latest"
DETAILS = {"format": "gguf", "family": "llama", "families": ["llama"],
           "parameter_size": "1B", "quantization_level": "Q4_0"}
MODEL = {"name": NAME, "model": NAME, "size": 10**8, "digest": "5a" * 32,
         "modified_at": "2026-01-01T00:00:00Z", "details": DETAILS}
loaded = []
slot = threading.Lock()
PAGES = {
    "/": "Ollama is running",
    "/api/version": {"version": "0.24.0"},
    "/api/tags": {"models": [MODEL]},
    "/api/ps": {"models": loaded},
    "/api/show": {
        "details": DETAILS, "template": "{{ .Prompt }}",
        "capabilities": ["completion"],
        "model_info": {"general.architecture": "llama",
                       "llama.context_length": 65536}},
}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *arguments):
        pass

    def respond(self, status, media, text):
        self.send_response(status)
        self.send_header("Content-Type", media)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(text.encode())

    def do_GET(self):
        page = PAGES.get(self.path)
        if isinstance(page, dict):
            self.respond(200, "application/json", json.dumps(page))
        else:
            self.respond(200 if page else 404, "text/plain",
                         page or "404 page not found")

    do_HEAD = do_GET

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if not self.path.startswith(("/api/chat", "/api/generate")):
            self.do_GET()
            return
        start = time.monotonic_ns()
        with slot:
            if not loaded:
                if select.select([self.connection], [], [], 12)[0]:
                    print("load aborted", flush=True)
                    self.close_connection = True
                    return
                print("load completed", flush=True)
                loaded.append({**MODEL, "size_vram": 0,
                               "context_length": 65536,
                               "expires_at": "2100-01-01T00:00:00Z"})
        load = time.monotonic_ns() - start
        time.sleep(0.1)
        last = {**self.part("."), "done": True, "done_reason": "stop",
                "load_duration": load, "total_duration": load + 10**8,
                "prompt_eval_count": 8, "prompt_eval_duration": 10**7,
                "eval_count": 2, "eval_duration": 9 * 10**7}
        if json.loads(body).get("stream", True):
            media, parts = "application/x-ndjson", [self.part("Hello"), last]
        else:
            media, parts = "application/json", [last]
        self.respond(200, media, "".join(
            json.dumps(part, separators=(",", ":")) + "\n" for part in parts))

    def part(self, text):
        if self.path.startswith("/api/chat"):
            fields = {"message": {"role": "assistant", "content": text}}
        else:
            fields = {"response": text}
        return {"model": NAME, **fields, "done": False}


ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
END

# run_clients NAME URL: Write the duration of the chat to $work/delay-NAME.
run_clients() {
	local attempt since
	for attempt in 1 2 3 4; do
		if curl -fsN --max-time 6 -A application/1 "$2/api/chat" \
		    -H "X-Request-Id: attempt-$1-$attempt" \
		    -d "$(chat_body 'Suggest a name')" | finds '"done":true'
		then
			echo "== $1: attempt $attempt succeeded"
			break
		fi
	done
	since=$(now_ms)
	chat "$2" "chat-$1" 'Good morning' || echo "== $1: the chat failed"
	echo $(($(now_ms) - since)) >"$work/delay-$1"
}

start_loader() {
	start "loader-$1" python3 "$work/loader.py" "$1"
	await 'the mock' answers_at "http://127.0.0.1:$1/api/version"
}

names_load() {
	output_has 'loading\|not loaded\|to load\|to be loaded' \
	    droverctl trace "$1"
}

start_loader 11434
# drover would read this number from the processes of a real Ollama.
# shellcheck disable=SC2034 # for agent-library.sh
agent_backends=("  - {name: ollama, url: '$ollama', slots: 1}")
# shellcheck disable=SC2119
agent_node
start_loader 11500
run_clients direct http://127.0.0.1:11500 &
pid=$!
run_clients drover "$router"
wait "$pid"
grep -q aborted "$work/loader-11500.log" || fail 'no load was aborted'
direct=$(cat "$work/delay-direct") delay=$(cat "$work/delay-drover")
echo "== the chat took $direct ms directly, and $delay ms through drover"
echo "== drover's server: $(uniq -c "$work/loader-11434.log" | xargs)"
show_requests
id=$(last_id '(.id | startswith("attempt")) and .duration_ms > 5500')
show trace "$id"
show_trace chat-drover
expect 'the chat completes' grep -q '"done":true' "$work/chat-drover.out"
expect 'the chat is not delayed' test "$delay" -le $((direct + 3000))
expect "the attempt's trace names the load" names_load "$id"
if [ "$delay" -gt 2000 ]; then
	expect "the chat's trace names the load" names_load chat-drover
fi
expect 'the server is not blamed' server_not_blamed
conclude
