#!/usr/bin/env python3
"""A mock llama-server with the model "small" that fails during a response.

Usage: failing-server.py PORT_FILE

A word in the prompt selects the failure: "first" sends only an error, "late" a
token and then an error, "half" a token without a finish reason, and "cut" a
token before closing the connection.  Other prompts succeed.
"""
import http.server
import json
import sys

ANSWERS = {"/health": {"status": "ok"}, "/props": {"total_slots": 4},
           "/slots": [{"id": 0, "is_processing": False}],
           "/v1/models": {"object": "list", "data": [
               {"id": "small", "object": "model", "created": 1,
                "owned_by": "llamacpp", "meta": {"size": 1048576}}]}}
WORD = {"choices": [{"delta": {"content": "a"}, "finish_reason": None}]}
END = {"choices": [{"delta": {}, "finish_reason": "stop"}]}
ERROR = {"error": {"code": 500, "message": "no room", "type": "server_error"}}
MANNERS = {"first": [ERROR], "late": [WORD, ERROR, END], "half": [WORD],
           "cut": [WORD, None]}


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
        events = next((events for word, events in MANNERS.items()
                       if word in body.decode()), [WORD, END])
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for event in events:
            if event is None:
                self.close_connection = True
                return
            text = f"data: {json.dumps(event, separators=(',', ':'))}\n\n"
            self.wfile.write(f"{len(text):x}\r\n{text}\r\n".encode())
        self.wfile.write(b"0\r\n\r\n")


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
with open(sys.argv[1], "w", encoding="ascii") as port:
    port.write(str(server.server_port))
server.serve_forever()
