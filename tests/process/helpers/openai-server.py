#!/usr/bin/env python3
"""vLLM and SGLang, as far as drover can tell: neither runs without a GPU.

openai-server.py vllm|sglang PORT MODEL [KEY]: the paths, answers, metrics and
the guard of keys are those of vLLM 0.10 (entrypoints/openai/api_server.py,
v1/metrics/loggers.py) and SGLang 0.5 (entrypoints/http_server.py,
observability/metrics_collector.py).  PORT 0 is one that is free; the first line
of the output has it, the others are requests.

A request takes as long as its prompt says in seconds, "3 s", and its max_tokens
come evenly over that time.  POST /sleep and /wake_up are those of vLLM; asked
for tokens while it sleeps, a real one may crash: this one says "asleep".
"""
import http.server
import json
import re
import sys
import threading
import time

kind, port, model = sys.argv[1:4]
key = sys.argv[4] if len(sys.argv) > 4 else None
lock = threading.Lock()
counts = {"running": 0, "prompt": 0, "tokens": 0, "requests": 0}
sleeping = False

VLLM = """# HELP vllm:num_requests_running Number of requests in batches.
# TYPE vllm:num_requests_running gauge
vllm:num_requests_running{{engine="0",model_name="{model}"}} {running}.0
vllm:num_requests_waiting{{engine="0",model_name="{model}"}} 0.0
vllm:gpu_cache_usage_perc{{engine="0",model_name="{model}"}} 0.125
vllm:kv_cache_usage_perc{{engine="0",model_name="{model}"}} 0.125
vllm:num_preemptions_total{{engine="0",model_name="{model}"}} 0.0
vllm:prompt_tokens_total{{engine="0",model_name="{model}"}} {prompt}.0
vllm:generation_tokens_total{{engine="0",model_name="{model}"}} {tokens}.0
vllm:request_success_total{{engine="0",finished_reason="length",\
model_name="{model}"}} {requests}.0
"""
SGLANG = """# TYPE sglang:num_running_reqs gauge
sglang:num_running_reqs{{model_name="{model}",tp_rank="0"}} {running}.0
sglang:num_queue_reqs{{model_name="{model}",tp_rank="0"}} 0.0
sglang:token_usage{{model_name="{model}",tp_rank="0"}} 0.25
sglang:prompt_tokens_total{{model_name="{model}"}} {prompt}.0
sglang:generation_tokens_total{{model_name="{model}"}} {tokens}.0
sglang:num_requests_total{{model_name="{model}"}} {requests}.0
"""


def models():
    return {"object": "list", "data": [{
        "id": model, "object": "model", "created": int(time.time()),
        "owned_by": kind, "root": model, "parent": None,
        "max_model_len": 4096}]}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *arguments):
        pass

    def say(self, status, body=b"", media="application/json"):
        if isinstance(body, (dict, list)):
            body = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", media)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def may(self):
        if kind == "vllm":
            free = not self.path.startswith("/v1")
        else:
            free = self.path.startswith(("/health", "/metrics"))
        if key is None or free or \
                self.headers.get("Authorization") == "Bearer " + key:
            return True
        self.say(401, {"error": "Unauthorized"})
        return False

    def do_GET(self):
        print("GET", self.path, flush=True)
        if not self.may():
            return
        if self.path == "/v1/models":
            self.say(200, models())
        elif self.path == "/metrics":
            with lock:
                text = (VLLM if kind == "vllm" else SGLANG).format(
                    model=model, **counts)
            self.say(200, text.encode(), "text/plain; version=0.0.4")
        elif kind == "vllm" and self.path == "/health":
            self.say(200, media="text/plain")
        elif kind == "vllm" and self.path == "/version":
            self.say(200, {"version": "0.10.2"})
        elif kind == "vllm" and self.path == "/is_sleeping":
            self.say(200, {"is_sleeping": sleeping})
        elif kind == "sglang" and self.path == "/server_info":
            self.say(200, {"version": "0.5.3", "internal_states": [
                {"effective_max_running_requests_per_dp": 8}]})
        else:
            self.say(404, {"detail": "Not Found"})

    def do_POST(self):
        global sleeping
        print("POST", self.path, flush=True)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if not self.may():
            return
        if kind == "vllm" and self.path in ("/sleep", "/wake_up"):
            sleeping = self.path == "/sleep"
            self.say(200)
        elif self.path in ("/v1/completions", "/v1/chat/completions"):
            self.complete(json.loads(body))
        elif self.path == "/v1/embeddings":
            self.say(200, {"object": "list", "model": model, "data": [{
                "object": "embedding", "index": 0, "embedding": [0.6, 0.8]}],
                "usage": {"prompt_tokens": 2, "total_tokens": 2}})
        elif self.path == "/v1/rerank":
            self.say(200, {"model": model, "results": [
                {"index": 0, "relevance_score": 0.5}]})
        elif self.path == "/tokenize":
            self.say(200, {"tokens": [1, 2], "count": 2})
        else:
            self.say(404, {"detail": "Not Found"})

    def complete(self, asked):
        if asked["model"] != model:
            self.say(404, {"error": {
                "message": f"The model `{asked['model']}` does not exist.",
                "type": "NotFoundError", "param": None, "code": 404}})
            return
        if sleeping:
            print("asleep", flush=True)
        chat = self.path == "/v1/chat/completions"
        prompt = asked["messages"][-1]["content"] if chat else asked["prompt"]
        tokens = asked.get("max_tokens") or 16
        seconds = re.match(r"([0-9.]+) s$", str(prompt))
        with lock:
            counts["running"] += 1
            counts["prompt"] += 2
        for _ in range(tokens):
            time.sleep((float(seconds[1]) if seconds else 0) / tokens)
            with lock:
                counts["tokens"] += 1
        with lock:
            counts["running"] -= 1
            counts["requests"] += 1
        self.answer(asked, chat, tokens)

    def answer(self, asked, chat, tokens):
        text = " and on" * tokens
        usage = {"prompt_tokens": 2, "completion_tokens": tokens,
                 "total_tokens": 2 + tokens}
        part = {"index": 0, "finish_reason": "length"}
        if chat:
            name = "delta" if asked.get("stream") else "message"
            part[name] = {"role": "assistant", "content": text}
        else:
            part["text"] = text
        whole = {"id": "cmpl-1", "created": int(time.time()), "model": model,
                 "object": ("chat.completion" if chat else "text_completion")
                 + (".chunk" if chat and asked.get("stream") else ""),
                 "choices": [part], "usage": usage}
        if not asked.get("stream"):
            self.say(200, whole)
            return
        self.say(200, b"data: " + json.dumps(whole).encode() +
                 b"\n\ndata: [DONE]\n\n", "text/event-stream")


server = http.server.ThreadingHTTPServer(("127.0.0.1", int(port)), Handler)
print(server.server_port, flush=True)
server.serve_forever()
