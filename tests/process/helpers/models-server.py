#!/usr/bin/env python3
"""Mock Ollamas with any number of models, each on its own port.

Usage: models-server.py PORTS COUNT...

Server I, counted from 1, has the models mI-1 to mI-COUNT.  COUNT@PORT selects a
port.  The ports are written to the file PORTS, one per line.  A response has
two lines and contains the server's number.  The prompt "trouble" closes the
connection.  While the file PORTS.unloadable exists, m1-1 cannot be loaded, and
each attempt adds a line to that file.
"""
import http.server
import json
import os
import sys
import threading


def tags(number, count):
    return json.dumps({"models": [
        {"name": f"m{number}-{i}:latest", "model": f"m{number}-{i}:latest",
         "modified_at": "2026-01-01T00:00:00Z", "size": 1048576,
         "digest": f"{i:064x}",
         "details": {"parent_model": "", "format": "gguf", "family": "llama",
                     "families": ["llama"], "parameter_size": "8.0B",
                     "quantization_level": "Q4_0"}}
        for i in range(1, count + 1)]}).encode()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *arguments):
        pass

    def say(self, kind, body, status=200):
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        if self.path == "/api/tags":
            body = self.server.tags
        elif self.path == "/api/ps":
            body = b'{"models": []}'
        else:
            body = b'{"version": "0.12.0"}'
        self.say("application/json", body)

    def do_POST(self):
        asked = json.loads(self.rfile.read(int(
            self.headers.get("Content-Length", 0))))
        if self.path == "/api/show":
            self.say("application/json", b"{}")
            return
        unloadable = sys.argv[1] + ".unloadable"
        if asked["model"].split(":")[0] == "m1-1" and os.path.exists(
                unloadable):
            with open(unloadable, "a", encoding="ascii") as attempts:
                print(self.path, file=attempts)
            error = "unable to load model: /blobs/sha256-0"
            if self.path.startswith("/v1/"):
                error = {"message": error, "type": "api_error"}
            self.say("application/json",
                     json.dumps({"error": error}).encode(), 500)
            return
        if asked["prompt"] == "trouble":
            self.close_connection = True
            return
        self.say("application/x-ndjson", b"".join(
            json.dumps(dict(line, model=asked["model"])).encode() + b"\n"
            for line in ({"response": str(self.server.number),
                          "done": False},
                         {"response": "", "done": True, "eval_count": 1})))


class Server(http.server.ThreadingHTTPServer):
    def handle_error(self, request, client_address):
        # A client may disconnect at any time, as a restarting core does.
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)


with open(sys.argv[1] + ".new", "w", encoding="ascii") as ports:
    for number, count in enumerate(sys.argv[2:], 1):
        count, _, port = count.partition("@")
        server = Server(("127.0.0.1", int(port or 0)), Handler)
        server.number = number
        server.tags = tags(number, int(count))
        threading.Thread(target=server.serve_forever).start()
        print(server.server_port, file=ports)
os.rename(sys.argv[1] + ".new", sys.argv[1])
