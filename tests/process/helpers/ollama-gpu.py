#!/usr/bin/env python3
"""Mock an Ollama that can lose its GPU.  Run it through a link named ollama.

A model is loaded on the GPU only if the file /state/gpu has existed since the
server started, as in a container that loses access to its devices.  The server
exits at once while /state/broken exists.  It listens on port 11434.
"""
import http.server
import json
import os
import signal
import sys

SIZE = 1 << 30
NAME = "tiny:latest"
has_gpu = os.path.exists("/state/gpu")
loaded = []


class Ollama(http.server.BaseHTTPRequestHandler):
    def log_message(self, *arguments):
        pass

    def reply(self, **fields):
        body = json.dumps(fields).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        if self.path == "/api/version":
            self.reply(version="0.24.0")
        elif self.path == "/api/ps":
            self.reply(models=loaded)
        else:
            self.reply(models=[{"name": NAME, "size": SIZE}])

    def do_POST(self):
        global has_gpu
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        has_gpu = has_gpu and os.path.exists("/state/gpu")
        if body.get("keep_alive") == 0:
            loaded.clear()
        elif self.path == "/api/generate":
            loaded[:] = [{"name": NAME, "size": SIZE,
                          "size_vram": SIZE if has_gpu else 0}]
            print("prompt", body.get("prompt"), file=sys.stderr, flush=True)
        self.reply(model=NAME, response="a", done=True, eval_count=1)


if os.path.exists("/state/broken"):
    sys.exit(3)
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
print("starting", flush=True)
http.server.ThreadingHTTPServer(("", 11434), Ollama).serve_forever()
