#!/bin/bash
# Ollama refuses to load a second model, because other programs use too much
# memory.  The user tries five times, closes those programs, and tries again.
# Another person chats with the loaded model.  The server is a mock, because the
# test model always fits.
# Source: github.com/continuedev/continue, issues 9160, 9528, 11478, 11715 and
# 12795; github.com/home-assistant/core, issue 139085.
# Right outcome: as with a direct connection, each of the five attempts gets the
# server's reason within 3 s, the attempt after that succeeds, and so does every
# chat.  The trace names the memory, and no fault says that the server is down.
. "$(dirname "$0")/../lib/library.sh"
without_agents=yes . "$tests/lib/agent-library.sh"
. "$tests/lib/shared-trial.sh"

message='requires more system memory'

cat >"$work/crowded.py" <<'END'
import importlib, io, json, os, sys
from http.server import ThreadingHTTPServer
from unittest.mock import patch

# The module would otherwise start its server when it is imported.
sys.path.insert(0, sys.argv[2])
with patch("http.server.ThreadingHTTPServer"):
    base = importlib.import_module("shared-server")

LARGE = {"name": "large:latest", "model": "large:latest", "digest": "6b" * 32}
ERROR = "model requires more system memory (1.4 GiB) than is available (1 GiB)"
base.PAGES["/api/tags"]["models"].append({**base.MODEL, **LARGE})
loaded = base.PAGES["/api/ps"]["models"]


class Handler(base.Handler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.is_large = (self.path != "/api/show" and
                         json.loads(body).get("model", "").startswith("large"))
        if self.is_large and not os.path.exists(sys.argv[3]):
            error = json.dumps({"error": ERROR}).encode()
            self.send_response(500)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(error)))
            self.end_headers()
            self.wfile.write(error)
            return
        if self.is_large:
            loaded[1:] = [{**base.LOADED, **LARGE}]
        connection, self.rfile = self.rfile, io.BytesIO(body)
        try:
            super().do_POST()
        finally:
            self.rfile = connection

    def stream(self, media, parts):
        if self.is_large:
            parts = (part.replace(base.NAME, LARGE["name"]) for part in parts)
        super().stream(media, parts)


ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
END

# start_crowded NAME PORT: The model fits once $work/freed-NAME exists.
start_crowded() {
	start "crowded-$1" python3 -B "$work/crowded.py" "$2" "$tests/lib" \
	    "$work/freed-$1"
	await 'the mock' answers_at "http://127.0.0.1:$2/api/version"
}

# try_large URL ID: Print the kind of the response.
try_large() {
	local response
	response=$(curl -sSN --max-time 3 -A editor/1 -H "X-Request-Id: $2" \
	    "$1/api/chat" -d "$(agent_model=large chat_body Hello)" 2>&1) ||
	    true
	case $response in
	*'"done":true'*)	echo completed ;;
	*"$message"*)		echo 'not enough memory' ;;
	*)			echo "other: ${response:0:200}" ;;
	esac
}

# run_clients NAME URL: Print one line for each request.
run_clients() {
	local attempt
	for attempt in 1 2 3 4 5; do
		echo "attempt $attempt: $(try_large "$2" "try-$1-$attempt")"
		chat "$2" "chat-$1-$attempt" Hello && echo 'chat: completed' ||
		    echo 'chat: failed'
		# The user reads the error, and finally closes the programs.
		sleep 4
	done
	touch "$work/freed-$1"
	echo "with free memory: $(try_large "$2" "try-$1-6")"
}

# The large model does fail, so model.failing would be true.
server_not_down() {
	local faults
	faults=$(droverctl -j faults --closed) &&
	    ! finds -E '"backend\.(down|crash|stuck|badoutput|empty)"' \
	    <<<"$faults"
}

start_crowded drover 11434
# drover would read this number from the processes of a real Ollama.
# shellcheck disable=SC2034 # for agent-library.sh
agent_backends=("  - {name: ollama, url: '$ollama', slots: 1}")
# shellcheck disable=SC2119
agent_node
start_crowded direct 11500
run_clients direct http://127.0.0.1:11500 >"$work/direct" &
pid=$!
run_clients drover "$router" >"$work/drover"
wait "$pid"
for name in direct drover; do
	echo "== $name"
	cat "$work/$name"
done
if [ "$(grep -c 'not enough' "$work/direct")" -ne 5 ] ||
    [ "$(grep -c completed "$work/direct")" -ne 6 ]; then
	fail 'the mock did not reject exactly five attempts'
fi
show_requests
show_trace try-drover-5
show trace try-drover-6
expect 'every refused attempt gets the reason' \
    test "$(grep -c '^attempt.*not enough' "$work/drover")" -eq 5
expect 'every chat completes' \
    test "$(grep -c '^chat: completed' "$work/drover")" -eq 5
expect 'the model loads once there is memory' \
    grep -q '^with free memory: completed' "$work/drover"
expect 'the trace names the memory' \
    output_has memory droverctl trace try-drover-5
expect 'the server is not called down' server_not_down
conclude
