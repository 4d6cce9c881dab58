#!/usr/bin/env python3
"""A mock of LM Studio, Lemonade, KoboldCpp, mlx-lm or TabbyAPI.

usage: desktop-server.py KIND PORT MODEL[,MODEL...] [LOAD_SECONDS]

PORT 0 selects a free port.  The first line of the output is the port.  It is
followed by a line for each request, and by "load MODEL" for each load.

lm-studio   Loads a model on its first request and evicts the previous one.
            Responds to unknown paths with status 200 and an error.
lemonade    Loads likewise, imitates Ollama, and serves its web application
            for unknown paths outside the APIs.
koboldcpp   Has the first model loaded, accepts any name and imitates Ollama.
            Further models are listed as in its router mode.
mlx-lm      Lists models without an owner or state, and loads them on demand.
            Uses HTTP/1.0, and has no embeddings.
tabbyapi    Lists every model, as for an admin key, and loads them on demand,
            as with inline_model_loading.

Current versions of some of these servers have /v1/messages and /v1/responses.
The mock lacks both, so that the router has to translate.
"""
import http.server
import json
import os
import sys
import threading
import time

kind, port, models = sys.argv[1], int(sys.argv[2]), sys.argv[3].split(",")
load_seconds = float(sys.argv[4]) if len(sys.argv) > 4 else 0
loaded = models[:1] if kind == "koboldcpp" else []
engine = threading.Lock()
CONTEXT = 8192


def log(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def listing(**fields):
    return {"object": "list", "data": [
        {"id": model, "object": "model", **fields} for model in models]}


def lm_studio():
    states = listing(type="vlm", quantization="Q4_K_M", state="not-loaded",
                     max_context_length=131072, capabilities=["tool_use"])
    for entry in states["data"]:
        if entry["id"] in loaded:
            entry.update(state="loaded", loaded_context_length=CONTEXT)
    return {"/v1/models": listing(owned_by="organization_owner"),
            "/api/v0/models": states}


def ollama_list(names, family):
    return {"models": [{"name": name + ":latest", "model": name + ":latest",
                        "size": 0, "digest": "sha256:" + "0" * 64,
                        "details": {"format": "gguf", "family": family}}
                       for name in names]}


def lemonade():
    return {
        "/v1/models": listing(owned_by="lemonade", recipe="llamacpp",
                              downloaded=True, context_length=CONTEXT,
                              labels=["tool-calling", "vision"]),
        "/api/v1/health": {
            "status": "ok", "version": "10.3.0",
            "model_loaded": loaded[0] if loaded else None,
            "all_models_loaded": [
                {"model_name": model, "type": "llm", "recipe": "llamacpp",
                 "recipe_options": {"ctx_size": CONTEXT}}
                for model in loaded]},
        "/api/version": {"version": "0.16.1"},
        "/api/tags": ollama_list(models, "llamacpp"),
        "/api/ps": ollama_list(loaded, "llamacpp")}


def koboldcpp():
    return {
        "/v1/models": listing(owned_by="koboldcpp", root="koboldcpp"),
        "/api/extra/version": {"result": "KoboldCpp", "version": "1.110",
                               "llm": True, "vision": True},
        "/api/extra/true_max_context_length": {"value": CONTEXT},
        "/api/version": {"version": "0.7.0"},
        "/api/tags": ollama_list(["koboldcpp"], "koboldcpp"),
        "/api/ps": ollama_list(["koboldcpp"], "koboldcpp")}


documents = {
    "lm-studio": lm_studio, "lemonade": lemonade, "koboldcpp": koboldcpp,
    "mlx-lm": lambda: {"/v1/models": listing(created=1),
                       "/health": {"status": "ok"}},
    "tabbyapi": lambda: {"/v1/models": listing(owned_by="tabbyAPI"),
                         "/health": {"status": "healthy", "issues": []}},
}[kind]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.0" if kind == "mlx-lm" else "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *arguments):
        pass

    def reply(self, status, body, media="application/json"):
        data = (body if isinstance(body, str) else json.dumps(body)).encode()
        self.send_response(status)
        self.send_header("Content-Type", media)
        if kind != "mlx-lm":
            self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def reply_unknown(self):
        if kind == "lm-studio":
            self.reply(200, '{"error":"Unexpected endpoint or method. '
                       f'({self.command} {self.path})"}}')
        elif kind == "lemonade" and self.command == "GET" and \
                not self.path.startswith(("/api", "/v0", "/v1")):
            self.reply(200, "<!doctype html>", "text/html")
        else:
            self.reply(404, "Not Found", "text/html")

    def do_GET(self):
        log("GET", self.path)
        if self.path in documents():
            self.reply(200, documents()[self.path])
        else:
            self.reply_unknown()

    def do_POST(self):
        request = json.loads(
            self.rfile.read(int(self.headers["Content-Length"])))
        model = request.get("model")
        log("POST", self.path, model)
        if self.path not in ("/v1/completions", "/v1/chat/completions",
                             "/v1/embeddings") or \
                (kind, self.path) == ("mlx-lm", "/v1/embeddings"):
            self.reply_unknown()
        elif kind != "koboldcpp" and model not in models:
            self.reply(404, {"error": {"message": "no such model"}})
        else:
            with engine:
                if kind != "koboldcpp" and model not in loaded:
                    log("load", model)
                    loaded.clear()
                    time.sleep(load_seconds)
                    loaded.append(model)
                self.infer(request)

    def infer(self, request):
        head = {"id": "cmpl-1", "created": 1, "model": request.get("model")}
        usage = {"prompt_tokens": 2, "completion_tokens": 1, "total_tokens": 3}
        if self.path == "/v1/embeddings":
            self.reply(200, dict(head, object="list", usage=usage, data=[
                {"object": "embedding", "index": 0, "embedding": [0.6, 0.8]}]))
            return
        choice = {"text": "ahoy"}
        if self.path == "/v1/chat/completions":
            choice = {"delta" if request.get("stream") else "message":
                      {"role": "assistant", "content": "ahoy"}}
        body = dict(head, usage=usage, choices=[
            dict(choice, index=0, finish_reason="stop")])
        if request.get("stream"):
            self.reply(200, f"data: {json.dumps(body)}\n\ndata: [DONE]\n\n",
                       "text/event-stream")
        else:
            self.reply(200, body)


listener = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
log(listener.server_port)
listener.serve_forever()
