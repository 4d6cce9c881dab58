#!/usr/bin/env python3
"""A mock server that reports the model name that it receives.

usage: naming-server.py OWNER MODEL[=PARENT]...

It prints its port, and then the name in each request.  A name that contains
"quota" gets status 429 with Retry-After, and "busy" gets a bare 429.
"""
import http.server
import json
import re
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *arguments):
        pass

    def reply(self, status, value, wait=None, stream=False):
        body = json.dumps(value).encode()
        if stream:
            body = b"data: " + body + b"\n\ndata: [DONE]\n\n"
        self.send_response(status)
        self.send_header("Content-Type", "text/event-stream" if stream else
                         "application/json")
        self.send_header("Content-Length", str(len(body)))
        if wait:
            self.send_header("Retry-After", wait)
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        models = [model.partition("=") for model in sys.argv[2:]]
        if self.path == "/running":
            self.reply(200, {"running": []})
        elif self.path == "/v1/models":
            self.reply(200, {"data": [
                {"id": name, "owned_by": sys.argv[1], "parent": parent or None}
                for name, _, parent in models]})
        else:
            self.reply(200 if self.path == "/health" else 404, {})

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        field = re.search('name="model"\r\n\r\n(.*)\r\n', body)
        name = field[1] if field else json.loads(body)["model"]
        if self.path != "/v1/completions":
            print(name, flush=True)
        if "quota" in name or "busy" in name:
            self.reply(429, {"error": {"message": "later"}},
                       "30" if "quota" in name else None)
        else:
            self.reply(200, {"choices": [{
                "index": 0, "finish_reason": "stop", "text": "ok",
                "delta": {"content": "ok"}}]},
                stream=bool(re.search('"stream": *true', body)))


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port, flush=True)
server.serve_forever()
