#!/usr/bin/env python3
"""A model server with less common endpoints.

Usage: endpoint-server.py MODEL [full]

Prints its port, and then one line for each request.  Every instance has chat
completions, which reason and call the first tool, and embeddings.  A "full"
one also has speech, scores, adapters and stored responses, as vLLM does, and
a Messages API that reports the prompt only at the start, as llama-server does.
"""
import http.server
import json
import sys
import uuid

MODEL, FULL = sys.argv[1], len(sys.argv) > 2
USAGE = {"prompt_tokens": 321, "completion_tokens": 7, "total_tokens": 328}
stored = {}


def events(*values):
    return "".join(f"data: {json.dumps(value)}\n\n" for value in values)


def chat(body):
    print("chat with", body.get("model"), flush=True)
    deltas = [{"reasoning_content": None, "reasoning": "Hm."},
              {"content": "Well."}]
    for tool in body.get("tools", [])[:1]:
        deltas += [{"tool_calls": [{"index": 0, "id": "c1", "function": {
            "name": tool["function"]["name"], "arguments": '{"input":'}}]},
            {"tool_calls": [{"index": 0, "function": {"arguments": '"x"}'}}]}]
    reason = "length" if body.get("max_tokens") == 1 else "stop"
    chunks = [{"choices": [{"delta": delta}]} for delta in deltas]
    chunks.append({"choices": [{"delta": {}, "finish_reason": reason}]})
    if body.get("stream_options", {}).get("include_usage"):
        chunks.append({"choices": [], "usage": USAGE})
    return events(*chunks) + "data: [DONE]\n\n"


def messages(body):
    return events(
        {"type": "message_start", "message": {"usage": {
            "cache_read_input_tokens": 300, "input_tokens": 21,
            "output_tokens": 0}}},
        {"type": "content_block_delta",
         "delta": {"text": "a" * body["max_tokens"]}},
        {"type": "message_delta", "usage": {"output_tokens": 7}},
        {"type": "message_stop"})


def respond(body):
    if body.get("previous_response_id") not in (None, *stored):
        return 404, {"error": {"message": "no such response"}}
    name = "resp_" + uuid.uuid4().hex
    stored[name] = {"id": name, "object": "response", "output": []}
    return 200, stored[name]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def send(self, status, value, kind="text/event-stream"):
        if isinstance(value, dict):
            value, kind = json.dumps(value), "application/json"
        data = value if isinstance(value, bytes) else value.encode()
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def do_GET(self):
        name = self.path.removeprefix("/v1/responses/")
        if self.path == "/v1/models":
            self.send(200, {"object": "list", "data": [
                {"id": MODEL, "object": "model", "owned_by": "vllm"}]})
        elif self.path == "/health" or name in stored:
            self.send(200, stored.get(name, {}))
        else:
            self.send(404, {"detail": "Not Found"})

    def do_POST(self):
        print(self.path, flush=True)
        data = self.rfile.read(int(self.headers["Content-Length"]))
        try:
            body = json.loads(data) if data[:1] == b"{" else {}
        except ValueError:
            return self.send(500, {"error": {"message": "parse error"}})
        path = self.path
        if path in ("/v1/chat/completions", "/v1/completions"):
            self.send(200, chat(body))
        elif path == "/v1/embeddings":
            self.send(200, {"data": [{"embedding": [1]}], "usage": USAGE})
        elif FULL and path == "/v1/audio/speech":
            self.send(200, bytes(range(256)) * 1024, "audio/wav")
        elif FULL and path == "/v1/messages":
            self.send(200, messages(body))
        elif FULL and path == "/v1/responses":
            self.send(*respond(body))
        elif FULL and path in ("/score", "/v1/audio/translations",
                               "/v1/load_lora_adapter"):
            self.send(200, {"usage": USAGE, "data": [0.5] * 1000})
        else:
            self.send(404, {"detail": "Not Found"})


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port, flush=True)
server.serve_forever()
