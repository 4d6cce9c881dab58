#!/usr/bin/env python3
"""A mock of vLLM, SGLang or llama-swap.

usage: openai-server.py vllm|sglang|llama-swap PORT MODEL [KEY] [OPTION...]

PORT 0 selects a free port.  The first line of the output is the port.  It is
followed by a line for each request and by "engine MODEL PID" for each engine
that starts.  For llama-swap, MODEL is a comma-separated list.

As in the real servers, the process that listens is idle and a child process is
the engine.  Both have the names and command lines of the real processes.

vllm        Compares model names exactly and streams reasoning as "reasoning".
            Counts each output token at once, but a prompt only with its first
            output token; until then only the KV cache usage grows.  Has the
            development paths /sleep, /wake_up and /is_sleeping, and prints
            "asleep" for a request that arrives while it sleeps.
sglang      Accepts any model name, but takes what follows a colon for a LoRA
            adapter.  Streams reasoning as "reasoning_content" and sends errors
            without an "error" member.  Only realtime_tokens moves before a
            request ends.  The engine uses the CPU even when it is idle.
llama-swap  Runs one engine at a time and starts it on demand.  A request for
            another model waits until the running requests have ended.

Options:
--metrics, --no-metrics  Serve the token metrics (default: only vllm does).
--slots N       Requests that run at once (default 8).
--queue N       Requests that may wait; sglang rejects others with 503.
--rate N        Tokens per second of each request (default 20).
--cpu PERCENT   CPU use of a working engine (default 10); 0 imitates a GPU.
--spin PERCENT  CPU use during the fault "spin" (default 100).
--load SECONDS  Time that llama-swap needs to start an engine (default 0).

Words in a prompt set the durations, in seconds:
prefill=S  Process the prompt for that long, in chunks.  Later requests wait.
think=S    Produce reasoning for that long.
talk=S     Produce content for that long.
"S s"      As the whole prompt: spread max_tokens over that time.
Otherwise max_tokens (default 16) are produced at once.  A prompt of more than
16384 characters exceeds the context.

POST /mock/fault/NAME puts the engine into a fault:
stop      It is stopped with SIGSTOP.
deadlock  It sleeps and makes no progress.
spin      It uses the CPU and makes no progress.
exit      It is killed.  This is the only fault that /health reports.
none      It continues after stop, deadlock or spin.

Differences from the real servers: /v1/responses and /v1/messages are missing,
SGLang's gauges are updated at every step and its /health generates no token,
and the server keeps running after its engine has exited.
"""
import argparse
import concurrent.futures
import contextlib
import ctypes
import http.server
import itertools
import json
import os
import queue
import re
import select
import signal
import socket
import subprocess
import sys
import threading
import time

CONTEXT_TOKENS = 4096
KV_TOKENS = 1 << 20
CHUNK_TOKENS = 512
CHUNK_SECONDS = 0.25
STEP_SECONDS = 0.05
PR_SET_PDEATHSIG = 1
PR_SET_NAME = 15
libc = ctypes.CDLL(None)


def set_title(name, arguments):
    """Replace the process name and command line, as setproctitle(3) does."""
    with open("/proc/self/stat") as stat:
        start, end = map(int, stat.read().rpartition(")")[2].split()[45:47])
    title = "\0".join(arguments).encode()[:end - start - 1]
    ctypes.memmove(start, title.ljust(end - start, b"\0"), end - start)
    libc.prctl(PR_SET_NAME, name.encode())


class Scheduler:
    """The engine process.  It reads commands from standard input and writes
    the result of each step to standard output, as lines of JSON."""

    def __init__(self, settings):
        self.settings = settings
        self.waiting = []
        self.running = []
        self.fault = "none"
        self.input = b""
        self.changed = False

    def read_commands(self, timeout):
        if not select.select([0], [], [], timeout)[0]:
            return
        data = os.read(0, 65536)
        if not data:
            sys.exit(0)
        *lines, self.input = (self.input + data).split(b"\n")
        for command in map(json.loads, lines):
            self.changed = True
            if "fault" in command:
                self.fault = command["fault"]
            elif "abort" in command:
                for jobs in self.waiting, self.running:
                    jobs[:] = [job for job in jobs
                               if job["id"] != command["abort"]]
            else:
                self.waiting.append(command)

    def is_prefilling(self):
        return any(job["chunks"] > 0 for job in self.running)

    def admit(self, now):
        """A long prompt uses up the token budget of each step."""
        while self.waiting and not self.is_prefilling() and \
                len(self.running) < self.settings["slots"]:
            job = self.waiting.pop(0)
            job.update(made=0, kv=0, due=now + CHUNK_SECONDS)
            self.running.append(job)

    def advance(self, job, now, result):
        if job["chunks"] > 0:
            if now < job["due"]:
                return
            job["chunks"] -= 1
            job["kv"] += CHUNK_TOKENS
            job["due"] = now + CHUNK_SECONDS
            result["prefilled"] += CHUNK_TOKENS
            return
        if job["made"] == 0:
            job["kv"] += job["prompt"]
            job["due"] = now
            result["prefilled"] += job["prompt"]
        elif self.settings["kind"] == "sglang" and self.is_prefilling():
            # SGLang runs prefill batches before any decode batch.
            job["due"] = now
            return
        while job["made"] < job["tokens"] and job["due"] <= now:
            result["decoded"] += job["made"] > 0
            result["tokens"].append(job["id"])
            job["made"] += 1
            job["kv"] += 1
            job["due"] += job["interval"]

    def step(self):
        now = time.monotonic()
        result = {"tokens": [], "prefilled": 0, "decoded": 0}
        self.admit(now)
        for job in self.running:
            self.advance(job, now, result)
        self.running = [job for job in self.running
                        if job["made"] < job["tokens"]]
        result.update(running=len(self.running), waiting=len(self.waiting),
                      kv=sum(job["kv"] for job in self.running) / KV_TOKENS)
        print(json.dumps(result), flush=True)
        self.changed = False

    def run(self):
        spins_idle = self.settings["kind"] == "sglang" and \
            self.settings["cpu"] > 0
        while True:
            began = time.monotonic()
            if self.fault == "none" and \
                    (self.changed or self.running or self.waiting):
                self.step()
            busy = self.running or self.waiting or spins_idle
            if self.fault == "deadlock" or (self.fault == "none" and not busy):
                self.read_commands(None)
                continue
            percent = self.settings["spin" if self.fault == "spin" else "cpu"]
            until = time.process_time() + STEP_SECONDS * percent / 100
            while time.process_time() < until:
                pass
            self.read_commands(max(0, began + STEP_SECONDS - time.monotonic()))


class Engine:
    """The server's side of an engine process, with the counters."""

    # The death signal is sent when the thread that started a child exits.
    starter = concurrent.futures.ThreadPoolExecutor(1)
    ids = itertools.count()

    def __init__(self, model):
        title = {"vllm": ["VLLM::EngineCore"], "sglang": ["sglang::scheduler"],
                 "llama-swap": ["llama-server", "--model", model + ".gguf"]}
        settings = dict(vars(options), title=title[options.kind], key=None)
        self.process = self.starter.submit(
            subprocess.Popen,
            [sys.executable, __file__, "--engine", json.dumps(settings)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE).result()
        self.process.stdout.readline()
        self.lock = threading.Lock()
        self.jobs = {}
        self.count = dict.fromkeys(
            ("running", "waiting", "kv", "prefilled", "decoded", "prompt",
             "tokens", "requests", "iterations"), 0)
        threading.Thread(target=self.read_steps, daemon=True).start()

    def is_alive(self):
        return self.process.poll() is None

    def send(self, command):
        with self.lock, contextlib.suppress(BrokenPipeError):
            os.write(self.process.stdin.fileno(),
                     json.dumps(command).encode() + b"\n")

    def count_token(self, job):
        job["made"] += 1
        prompt = job["prompt"] + job["chunks"] * CHUNK_TOKENS
        finished = job["made"] == job["tokens"]
        self.count["requests"] += finished
        if options.kind != "sglang":
            self.count["prompt"] += prompt if job["made"] == 1 else 0
            self.count["tokens"] += 1
        elif finished:
            self.count["prompt"] += prompt
            self.count["tokens"] += job["tokens"]

    def read_steps(self):
        for step in map(json.loads, self.process.stdout):
            for name in "running", "waiting", "kv":
                self.count[name] = step[name]
            for name in "prefilled", "decoded":
                self.count[name] += step[name]
            self.count["iterations"] += bool(step["tokens"])
            for job in filter(None, map(self.jobs.get, step["tokens"])):
                self.count_token(job)
                job["output"].put(True)

    def generate(self, job, client_left):
        """Yield the number of each token when the engine has produced it."""
        number, output = next(self.ids), queue.SimpleQueue()
        self.jobs[number] = dict(job, made=0, output=output)
        self.send(dict(job, id=number))
        try:
            for token in range(job["tokens"]):
                while True:
                    if client_left():
                        raise ConnectionResetError
                    with contextlib.suppress(queue.Empty):
                        output.get(timeout=0.25)
                        break
                    if not self.is_alive():
                        raise ChildProcessError
                yield token
        finally:
            if self.jobs.pop(number)["made"] < job["tokens"]:
                self.send({"abort": number})

    def set_fault(self, name):
        if name == "exit":
            self.process.kill()
            self.process.wait()
        elif name == "stop":
            self.process.send_signal(signal.SIGSTOP)
        else:
            self.process.send_signal(signal.SIGCONT)
            self.send({"fault": name})


class Server:
    """The state that all connections share."""

    def __init__(self):
        self.models = options.model.split(",")
        self.sleeping = False
        self.turn = threading.Condition()
        self.users = 0
        self.engine = self.current = self.state = None
        if options.kind != "llama-swap":
            self.engine = Engine(options.model)

    def swap(self, model):
        if self.engine is not None:
            self.state = "stopping"
            self.engine.set_fault("exit")
            self.engine.process.stdin.close()
        self.current, self.state = model, "starting"
        self.engine = Engine(model)
        log("engine", model, self.engine.process.pid)
        time.sleep(options.load)
        self.state = "ready"

    @contextlib.contextmanager
    def engine_for(self, model):
        with self.turn:
            if options.kind == "llama-swap":
                self.turn.wait_for(
                    lambda: self.current == model or self.users == 0)
                if self.current != model or not self.engine.is_alive():
                    self.swap(model)
            self.users += 1
        try:
            yield self.engine
        finally:
            with self.turn:
                self.users -= 1
                self.turn.notify_all()

    def running(self):
        if self.state is None or \
                (self.state == "ready" and not self.engine.is_alive()):
            return []
        return [{"model": self.current, "state": self.state, "ttl": 0,
                 "cmd": "llama-server", "name": "", "description": ""}]

    def describe(self, model):
        entry = {"id": model, "object": "model", "created": int(time.time()),
                 "owned_by": options.kind}
        if options.kind != "llama-swap":
            return dict(entry, root=model, parent=None,
                        max_model_len=CONTEXT_TOKENS)
        # A model counts as loaded from the moment that its server starts.
        loaded = self.running() and self.current == model
        return dict(entry, meta={"llamaswap": {"type": "model"}},
                    status={"value": "loaded" if loaded else "unloaded"})

    def metrics(self):
        count = self.engine.count
        rows = [("prompt_tokens_total", "", count["prompt"]),
                ("generation_tokens_total", "", count["tokens"])]
        if options.kind == "vllm":
            labels = 'engine="0"'
            rows += [
                ("num_requests_running", "", count["running"]),
                ("num_requests_waiting", "", count["waiting"]),
                ("kv_cache_usage_perc", "", count["kv"]),
                ("num_preemptions_total", "", 0),
                ("iteration_tokens_total_count", "", count["iterations"]),
                ("request_success_total", ',finished_reason="length"',
                 count["requests"]),
                ("engine_sleep_state", ',sleep_state="awake"',
                 not self.sleeping)]
        else:
            labels = 'engine_type="unified",tp_rank="0"'
            rows += [("num_running_reqs", "", count["running"]),
                     ("num_queue_reqs", "", count["waiting"]),
                     ("token_usage", "", count["kv"]),
                     ("num_requests_total", "", count["requests"])]
            # These series appear with their first token.
            rows += [("realtime_tokens_total", f',mode="{mode}"', count[name])
                     for mode, name in (("prefill_compute", "prefilled"),
                                        ("decode", "decoded")) if count[name]]
        return "".join(
            f'{options.kind}:{name}{{{labels},model_name="{options.model}"'
            f'{more}}} {float(value)}\n' for name, more, value in rows)


def log(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def dump(value):
    return json.dumps(value, separators=(",", ":"))


def error_body(status, message):
    error = {"message": message, "param": None, "code": status,
             "type": {400: "BadRequestError", 404: "NotFoundError"}.get(
                 status, "InternalServerError")}
    return dict(error, object="error") if options.kind == "sglang" else error


def plan_job(prompt, limit):
    """Return the job for a prompt and its number of reasoning tokens."""
    def seconds(word):
        found = re.search(word + r"=([0-9.]+)", prompt)
        return float(found[1]) if found else 0

    job = {"prompt": len(prompt) // 4 + 1, "tokens": limit or 16,
           "chunks": round(seconds("prefill") / CHUNK_SECONDS), "interval": 0,
           "reason": "length"}
    thinking = round(seconds("think") * options.rate)
    talking = round(seconds("talk") * options.rate)
    spread = re.fullmatch(r"([0-9.]+) s", prompt)
    if spread:
        job["interval"] = float(spread[1]) / job["tokens"]
    elif thinking or talking:
        wanted = thinking + (talking or 4)
        job.update(tokens=min(wanted, limit or wanted),
                   interval=1 / options.rate)
        if job["tokens"] == wanted:
            job["reason"] = "stop"
    return job, thinking


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *arguments):
        pass

    def handle(self):
        with contextlib.suppress(ConnectionError):
            super().handle()

    def reply(self, status, body=""):
        media = "text/plain" if isinstance(body, str) else "application/json"
        data = (body if isinstance(body, str) else dump(body)).encode()
        self.send_response(status)
        self.send_header("Content-Type", media)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def reply_error(self, status, message):
        error = error_body(status, message)
        self.reply(status,
                   error if options.kind == "sglang" else {"error": error})

    def reply_not_found(self):
        self.reply(404, "404 page not found\n" if options.kind == "llama-swap"
                   else {"detail": "Not Found"})

    def send_event(self, value):
        text = value if isinstance(value, str) else dump(value)
        data = f"data: {text}\n\n".encode()
        self.wfile.write(b"%x\r\n%s\r\n" % (len(data), data))

    def client_left(self):
        return select.select([self.connection], [], [], 0)[0] and \
            not self.connection.recv(1, socket.MSG_PEEK)

    def is_authorized(self):
        public = {"vllm": not self.path.startswith("/v1"),
                  "sglang": self.path.startswith(("/health", "/metrics")),
                  "llama-swap": self.path == "/health"}[options.kind]
        if options.key is None or public or \
                self.headers.get("Authorization") == "Bearer " + options.key:
            return True
        self.reply(401, {"error": "Unauthorized"})
        return False

    def do_GET(self):
        log("GET", self.path)
        if not self.is_authorized():
            return
        documents = {
            ("vllm", "/version"): {"version": "0.26.0"},
            ("vllm", "/is_sleeping"): {"is_sleeping": server.sleeping},
            ("sglang", "/server_info"): {
                "version": "0.5.23", "internal_states": [
                    {"effective_max_running_requests_per_dp": options.slots}]},
            ("llama-swap", "/health"): "OK",
            ("llama-swap", "/running"): {"running": server.running()},
            ("llama-swap", "/api/version"): {
                "version": "v250", "commit": "0", "build_date": "unknown"}}
        if (options.kind, self.path) in documents:
            self.reply(200, documents[options.kind, self.path])
        elif self.path == "/v1/models":
            self.reply(200, {"object": "list", "data": [
                server.describe(model) for model in server.models]})
        elif self.path == "/health":
            self.reply(200 if server.engine.is_alive() else 503)
        elif self.path != "/metrics" or options.kind == "llama-swap":
            self.reply_not_found()
        elif options.metrics:
            self.reply(200, server.metrics())
        elif options.kind == "vllm":
            self.reply(200, "python_info 1.0\n")
        else:
            self.reply_not_found()

    def do_POST(self):
        log("POST", self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fault = re.fullmatch("/mock/fault/(stop|deadlock|spin|exit|none)",
                             self.path)
        if fault and server.engine is not None:
            server.engine.set_fault(fault[1])
            self.reply(200)
        elif not self.is_authorized():
            return
        elif options.kind == "vllm" and self.path in ("/sleep", "/wake_up"):
            server.sleeping = self.path == "/sleep"
            self.reply(200)
        elif self.path == "/tokenize":
            self.reply(200, {"tokens": [1, 2], "count": 2})
        elif self.path in ("/v1/completions", "/v1/chat/completions",
                           "/v1/embeddings", "/v1/rerank"):
            self.infer(json.loads(body))
        else:
            self.reply_not_found()

    def infer(self, request):
        model = request.get("model", "")
        if options.kind == "sglang" and model.partition(":")[2]:
            self.reply_error(400, "the request names the LoRA adapter "
                             f"{model.partition(':')[2]}, but LoRA is off")
        elif options.kind != "sglang" and model not in server.models:
            self.reply_error(404, f"there is no model named {model}")
        elif self.path == "/v1/embeddings":
            self.reply(200, {"object": "list", "model": model, "data": [{
                "object": "embedding", "index": 0, "embedding": [0.6, 0.8]}],
                "usage": {"prompt_tokens": 2, "total_tokens": 2}})
        elif self.path == "/v1/rerank":
            self.reply(200, {"model": model, "results": [
                {"index": 0, "relevance_score": 0.5}]})
        else:
            if server.sleeping:
                log("asleep")
            with server.engine_for(model) as engine:
                self.complete(request, engine)

    def complete(self, request, engine):
        chat = self.path == "/v1/chat/completions"
        job, thinking = plan_job(
            str(request["messages"][-1]["content"] if chat
                else request["prompt"]),
            request.get("max_completion_tokens") or request.get("max_tokens"))
        if job["prompt"] > CONTEXT_TOKENS:
            self.reply_error(400, "the prompt is longer than the context of "
                             f"{CONTEXT_TOKENS} tokens")
            return
        if options.kind == "sglang" and options.queue is not None and \
                len(engine.jobs) >= options.slots + options.queue:
            self.reply_error(503, "the request queue is full")
            return
        reasoning = "reasoning" if options.kind == "vllm" else \
            "reasoning_content"
        head = {"id": "cmpl-1", "created": int(time.time()),
                "model": request.get("model", ""),
                "object": "chat.completion" if chat else "text_completion"}
        prompt = job["prompt"] + job["chunks"] * CHUNK_TOKENS
        usage = {"prompt_tokens": prompt, "completion_tokens": job["tokens"],
                 "total_tokens": prompt + job["tokens"]}
        with contextlib.closing(engine.generate(job, self.client_left)) as run:
            tokens = (("text" if not chat else reasoning if n < thinking
                       else "content", f" w{n}") for n in run)
            if request.get("stream"):
                wanted = (request.get("stream_options") or {}).get(
                    "include_usage")
                self.stream(head, chat, tokens, job, wanted and usage)
            else:
                self.respond(head, chat, tokens, job, usage)

    def respond(self, head, chat, tokens, job, usage):
        texts = {}
        try:
            for field, text in tokens:
                texts[field] = texts.get(field, "") + text
        except ChildProcessError:
            self.reply_error(500, "the engine has exited")
            return
        if chat:
            texts = {"message": {"role": "assistant", "content": None,
                                 **texts}}
        self.reply(200, dict(head, usage=usage, choices=[
            {"index": 0, **texts, "finish_reason": job["reason"]}]))

    def stream(self, head, chat, tokens, job, usage):
        def send_choice(fields, reason=None):
            self.send_event(dict(head, choices=[{
                "index": 0, **({"delta": fields} if chat else fields),
                "logprobs": None, "finish_reason": reason}]))

        if chat:
            head["object"] += ".chunk"
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream; charset=utf-8")
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        try:
            for number, (field, text) in enumerate(tokens):
                if chat and number == 0:
                    send_choice({"role": "assistant", "content": ""})
                send_choice({field: text})
            send_choice({"content" if chat else "text": ""}, job["reason"])
            if usage:
                self.send_event(dict(head, choices=[], usage=usage))
        except ChildProcessError:
            self.send_event(
                {"error": error_body(500, "the engine has exited")})
        self.send_event("[DONE]")
        self.wfile.write(b"0\r\n\r\n")


class Listener(http.server.ThreadingHTTPServer):
    request_queue_size = 128


def parse_options():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("kind", choices=("vllm", "sglang", "llama-swap"))
    parser.add_argument("port", type=int)
    parser.add_argument("model")
    parser.add_argument("key", nargs="?")
    parser.add_argument("--metrics", action=argparse.BooleanOptionalAction)
    parser.add_argument("--slots", type=int, default=8)
    parser.add_argument("--queue", type=int)
    parser.add_argument("--rate", type=float, default=20)
    parser.add_argument("--cpu", type=float, default=10)
    parser.add_argument("--spin", type=float, default=100)
    parser.add_argument("--load", type=float, default=0)
    parsed = parser.parse_args()
    if parsed.metrics is None:
        parsed.metrics = parsed.kind == "vllm"
    return parsed


if sys.argv[1:2] == ["--engine"]:
    engine_settings = json.loads(sys.argv[2])
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    set_title(engine_settings["title"][0], engine_settings["title"])
    print("ready", flush=True)
    Scheduler(engine_settings).run()

options = parse_options()
listener = Listener(("127.0.0.1", options.port), Handler)
server = Server()
set_title(*{
    "vllm": ("vllm", ["python3", "/usr/bin/vllm", "serve", options.model]),
    "sglang": ("python3", ["python3", "-m", "sglang.launch_server",
                           "--model-path", options.model]),
    "llama-swap": ("llama-swap", ["llama-swap", "--config", "config.yaml"]),
}[options.kind])
log(listener.server_port)
if server.engine is not None:
    log("engine", options.model, server.engine.process.pid)
listener.serve_forever()
