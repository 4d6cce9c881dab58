#!/usr/bin/env python3
"""A mock Ollama with two models that records what a router forwards.

Usage: head-server.py PORT_FILE SEEN

Each POST is appended to SEEN with its headers.  A response has the hop-by-hop
header X-Hop and the end-to-end header X-End.
"""
import http.server
import json
import sys

MODELS = {"models": [{"name": name + ":latest", "model": name + ":latest",
                      "size": 1048576, "size_vram": 1048576,
                      "digest": name[0] * 24,
                      "expires_at": "2100-01-01T00:00:00Z"}
                     for name in ("small", "large")]}
ANSWERS = {"/api/version": {"version": "0.12.0"}, "/api/tags": MODELS,
           "/api/ps": MODELS,
           "/v1/models": {"object": "list", "data": [
               {"id": model["name"], "object": "model", "created": 0,
                "owned_by": "library"} for model in MODELS["models"]]}}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *arguments):
        pass

    def do_GET(self):
        answer = ANSWERS.get(self.path)
        body = json.dumps(answer or {"error": "not found"}).encode()
        self.send_response(200 if answer else 404)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with open(sys.argv[2], "a", encoding="ascii") as seen:
            seen.write(f"{self.requestline}\n{self.headers}{body.decode()}\n")
        self.send_response(200)
        self.send_header("Content-Type", "application/x-ndjson")
        self.send_header("X-Hop", "1")
        self.send_header("Connection", "keep-alive, x-hop")
        self.send_header("X-End", "1")
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for line in ({"response": "a", "done": False},
                     {"response": "", "done": True, "eval_count": 1}):
            text = json.dumps(dict(line, model="small"),
                              separators=(",", ":")) + "\n"
            self.wfile.write(f"{len(text):x}\r\n{text}\r\n".encode())
        self.wfile.write(b"0\r\n\r\n")


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
with open(sys.argv[1], "w", encoding="ascii") as port:
    port.write(str(server.server_port))
server.serve_forever()
