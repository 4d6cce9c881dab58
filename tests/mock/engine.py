"""Servers whose listening process is idle while a child process generates.
Both have the names and command lines of the real processes.

Words in a prompt set the durations, in seconds:
prefill=S  Process the prompt for that long, in chunks.  Later requests wait.
think=S    Produce reasoning for that long.
talk=S     Produce content for that long.
"S s"      As the whole prompt: spread max_tokens over that time.
"""
import concurrent.futures
import contextlib
import itertools
import json
import os
import queue
import re
import signal
import subprocess
import sys
import threading

from . import openai, scheduler
from .scheduler import CHUNK_SECONDS, CHUNK_TOKENS
from .transport import Refusal

ERROR_TYPES = {400: "BadRequestError", 404: "NotFoundError"}


class Engine:
    """The server's side of an engine process, with the counters."""

    # The death signal is sent when the thread that started a child exits.
    starter = concurrent.futures.ThreadPoolExecutor(1)
    ids = itertools.count()

    def __init__(self, settings):
        self.counts_at_end = settings["counts_at_end"]
        self.process = self.starter.submit(
            subprocess.Popen,
            [sys.executable, scheduler.__file__, json.dumps(settings)],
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
        if not self.counts_at_end:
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
                        raise Refusal(500, "the engine has exited")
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


class Server(openai.Server):
    defaults = openai.Server.defaults | {
        "context": 4096,
        "metrics": True,  # serve the token metrics
        "slots": 8,
        "kv_block": 1,    # tokens in each block of the KV cache
        "rate": 20,       # tokens a second for think= and talk=
        "cpu": 10,        # CPU percentage of a working engine; 0 imitates a GPU
        "spin": 100,      # CPU percentage during the fault "spin"
        # Set this at run time to "stop" (SIGSTOP), "deadlock", "spin", "exit"
        # or "none".  /health reports only "exit".
        "engine": "none",
    }
    routes = openai.Server.routes | {"/v1/rerank": "rerank",
                                     "/tokenize": "tokenize"}
    traits = {"prefills_first": False, "spins_idle": False,
              "counts_at_end": False}
    engine = None

    def start_engine(self, *title):
        self.engine = Engine(self.traits | {
            "title": title, "slots": self.settings.slots,
            "kv_block": self.settings.kv_block,
            "cpu": self.settings.cpu, "spin": self.settings.spin})

    def configure(self, settings):
        super().configure(settings)
        if "engine" in settings:
            self.engine.set_fault(settings["engine"])

    def health(self):
        if not self.engine.is_alive():
            raise Refusal(503, "the engine has exited")
        return ""

    def format_metrics(self, labels, rows):
        """Format rows of a name, further labels and a value."""
        rows = [("prompt_tokens_total", "", self.engine.count["prompt"]),
                ("generation_tokens_total", "", self.engine.count["tokens"]),
                *rows]
        return "".join(
            f'{self.owner}:{name}{{{labels},model_name="{self.models[0]}"'
            f'{more}}} {float(value)}\n' for name, more, value in rows)

    def format_error(self, request, refusal):
        return {"error": {
            "message": refusal.message, "param": None, "code": refusal.status,
            "type": ERROR_TYPES.get(refusal.status, "InternalServerError")}}

    def reply_unauthorized(self, request):
        request.reply({"error": "Unauthorized"}, 401)

    def reply_not_found(self, request):
        request.reply({"detail": "Not Found"}, 404)

    def plan(self, request):
        def seconds(word):
            found = re.search(word + r"=([0-9.]+)", job.prompt)
            return float(found[1]) if found else 0

        job, rate = super().plan(request), self.settings.rate
        job.chunks = round(seconds("prefill") / CHUNK_SECONDS)
        job.prompt_tokens += job.chunks * CHUNK_TOKENS
        if spread := re.fullmatch(r"([0-9.]+) s", job.prompt):
            job.interval = float(spread[1]) / job.tokens
        elif seconds("think") or seconds("talk"):
            job.thinking = round(seconds("think") * rate)
            wanted = job.thinking + (round(seconds("talk") * rate) or 4)
            job.tokens = min(wanted, self.token_limit(request) or wanted)
            job.interval = 1 / rate
            job.reason = "stop" if job.tokens == wanted else "length"
        return job

    def generate(self, request, job):
        work = {"prompt": job.prompt_tokens - job.chunks * CHUNK_TOKENS,
                "chunks": job.chunks, "tokens": job.tokens,
                "interval": job.interval}
        with contextlib.closing(
                self.engine.generate(work, request.client_left)) as numbers:
            yield from map(self.settings.text.format, numbers)
