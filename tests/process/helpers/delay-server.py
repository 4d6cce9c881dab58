#!/usr/bin/env python3
"""Mock an Ollama whose delays a test controls: delay-server.py PORT FILE
MODEL...

It keeps one model loaded and one prompt cached, and serves one request at a
time.  As in Ollama, /api/chat reports durations and /v1 reports none, and both
count cached tokens as part of the prompt.  FILE holds a JSON object, which is
read for every request:

    load    seconds to load a model
    token   seconds for each generated token
    stall   seconds before the first token, which no duration accounts for
    gpu     share of the model that is in GPU memory
    pad     bytes added to each token

If FILE.fail exists, the server removes it and drops a request after a second.
It creates FILE.busy whenever it starts to serve a chat.
"""
import http.server
import json
import os
import sys
import threading
import time

SIZE = 1 << 30
MODELS = sys.argv[3:]
PROMPT_BYTE_SECONDS = 0.0002
slot = threading.Lock()
state = {"loaded": MODELS[0], "cached": ""}


def setting(name, default=0):
    with open(sys.argv[2]) as file:
        return json.load(file).get(name, default)


def spend(seconds):
    start = time.monotonic_ns()
    time.sleep(seconds)
    return time.monotonic_ns() - start


class Ollama(http.server.BaseHTTPRequestHandler):
    def log_message(self, *arguments):
        pass

    def begin(self, kind="application/json"):
        self.send_response(200)
        self.send_header("Content-Type", kind)
        self.end_headers()

    def put(self, prefix="", **fields):
        line = prefix + json.dumps(fields, separators=(",", ":")) + "\n"
        self.wfile.write((line + "\n" * bool(prefix)).encode())

    def do_GET(self):
        self.begin()
        if self.path == "/api/version":
            self.put(version="0.24.0")
        elif self.path == "/api/ps":
            self.put(models=[{"name": state["loaded"], "size": SIZE,
                              "size_vram": int(SIZE * setting("gpu", 1))}])
        else:
            self.put(models=[{"name": name, "size": SIZE} for name in MODELS])

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if "messages" not in body:
            self.begin()
            self.put(response="a", done=True, eval_count=1)
        elif os.path.exists(sys.argv[2] + ".fail"):
            os.unlink(sys.argv[2] + ".fail")
            spend(1)
        else:
            with slot, open(sys.argv[2] + ".busy", "w"):
                self.chat(body)

    def chat(self, body):
        native, streams = self.path == "/api/chat", body["stream"]
        prompt = "".join(message["content"] for message in body["messages"])
        count, pad = body.get("max_tokens", 20), "x" * setting("pad")
        cold = state["loaded"] != body["model"]
        load = spend(setting("load") if cold else 0)
        kept = "" if cold else os.path.commonprefix([prompt, state["cached"]])
        state.update(loaded=body["model"], cached=prompt)
        spend(setting("stall"))
        reading = spend((len(prompt) - len(kept)) * PROMPT_BYTE_SECONDS)
        start, each = time.monotonic_ns(), setting("token", 0.01)
        prefix = "data: " if streams and not native else ""
        if streams:
            self.begin("text/event-stream" if prefix else
                       "application/x-ndjson")
        for number in range(count):
            text = {"role": "assistant", "content": f" w{number}{pad}"}
            if prefix:
                self.put(prefix, choices=[{"index": 0, "delta": text}])
            elif streams:
                self.put(message=text, done=False)
            spend(each)
        if not streams:
            self.begin()
        if native:
            self.put(message={"role": "assistant", "content": ""}, done=True,
                     load_duration=load, prompt_eval_count=len(prompt) // 4,
                     prompt_eval_duration=reading, eval_count=count,
                     eval_duration=time.monotonic_ns() - start)
            return
        self.put(prefix, choices=[{"index": 0, "finish_reason": "stop"}],
                 usage={"prompt_tokens": len(prompt) // 4,
                        "completion_tokens": count})
        if prefix:
            self.wfile.write(b"data: [DONE]\n\n")


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])),
                                Ollama).serve_forever()
