#!/usr/bin/env python3
"""A mock OpenAI-compatible API whose failures are selected by the prompt.

usage: prompted-server.py MODEL [KEY]

The first line of the output is the port, and each further line is a POST.  A
prompt that contains WORD:MODEL has the following effect on this server:

quota  Status 429, with the error of an exhausted OpenAI account.
pay    Status 402.
fail   Status 500.
cut    The connection is closed without a response.
long   Status 400, with the error for a prompt that exceeds the context.
wrong  Status 400, with another error.
hold   The response waits for GET /mock/release.
"""
import contextlib
import http.server
import json
import re
import sys
import threading

MODEL = sys.argv[1]
KEY = sys.argv[2] if len(sys.argv) > 2 else None
ERRORS = {
    "quota": (429, "insufficient_quota", "You exceeded your current quota."),
    "pay": (402, "payment_required", "Insufficient credits."),
    "fail": (500, "server_error", "The server had an error."),
    "long": (400, "context_length_exceeded",
             "This model's maximum context length is 4096 tokens."),
    "wrong": (400, "invalid_value", "Invalid temperature.")}
released = threading.Event()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *arguments):
        pass

    def handle(self):
        with contextlib.suppress(ConnectionError):
            super().handle()

    def reply(self, status, value, media="application/json"):
        text = value if isinstance(value, str) else json.dumps(value)
        body = text.encode()
        self.send_response(status)
        self.send_header("Content-Type", media)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def refuse(self, status, code, message):
        self.reply(status, {"error": {"message": message, "type": code,
                                      "param": None, "code": code}})

    def do_GET(self):
        if self.path == "/mock/release":
            released.set()
        if self.path == "/v1/models":
            self.reply(200, {"object": "list", "data": [
                {"id": MODEL, "object": "model", "created": 1,
                 "owned_by": "system"}]})
        else:
            self.refuse(404, "unknown_url", "Unknown URL.")

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        print(self.path, " ".join(body.split())[:300], flush=True)
        words = re.findall(r"(\w+):" + re.escape(MODEL), body)
        word = words[0] if words else None
        if word == "hold":
            released.wait()
        if KEY and self.headers.get("Authorization") != "Bearer " + KEY:
            self.refuse(401, "invalid_api_key", "Incorrect API key.")
        elif not re.search(r'"model"(: *"|\r\n\r\n)%s["\r]' % re.escape(MODEL),
                           body):
            self.refuse(404, "model_not_found", "The model does not exist.")
        elif word in ERRORS:
            self.refuse(*ERRORS[word])
        elif word == "cut":
            self.close_connection = True
        elif re.search(r'"stream": *true', body):
            chunk = {"model": MODEL, "choices": [{
                "index": 0, "finish_reason": "stop",
                "delta": {"content": "from " + MODEL}}]}
            if "include_usage" in body:
                chunk["usage"] = {"prompt_tokens": 60, "completion_tokens": 40}
            self.reply(200, f"data: {json.dumps(chunk)}\n\ndata: [DONE]\n\n",
                       "text/event-stream")
        else:
            self.reply(200, {
                "id": "1", "object": "chat.completion", "model": MODEL,
                "choices": [{"index": 0, "finish_reason": "stop", "message": {
                    "role": "assistant", "content": "from " + MODEL}}],
                "data": [{"index": 0, "embedding": [0.6, 0.8]}],
                "usage": {"prompt_tokens": 60, "completion_tokens": 40}})


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port, flush=True)
server.serve_forever()
