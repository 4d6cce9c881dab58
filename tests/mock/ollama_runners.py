"""Ollama 0.33 with real llama-servers as its runners.  It follows
server/sched.go and llm/llama_server.go, and relays only /api/chat and
/api/generate.  Like the original, it holds back a tool call until its end."""
import contextlib
import hashlib
import http.client
import json
import os
import socket
import subprocess
import threading
import time
from typing import Any, Callable, Iterator

from . import ollama
from .server_log import write_message
from .transport import Refusal, Request

POLL_S = 0.02


def await_condition(request: Request, condition: Callable[[], Any]) -> None:
    while not condition():
        if has_left(request):
            raise Refusal(499, "request canceled")
        time.sleep(POLL_S)


def has_left(request: Request) -> bool:
    try:
        return bool(request.client_left())
    except ConnectionError:
        return True


@contextlib.contextmanager
def cancel_with(request: Request, peer: socket.socket) -> Iterator[None]:
    """Close the connection to a runner as soon as the client leaves."""
    def watch() -> None:
        while not over.wait(POLL_S):
            if has_left(request):
                with contextlib.suppress(OSError):
                    peer.shutdown(socket.SHUT_RDWR)

    over = threading.Event()
    threading.Thread(target=watch).start()
    try:
        yield
    finally:
        over.set()


class Runner:
    def __init__(self, program: str, blob: str, slots: int) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.port = listener.getsockname()[1]
        command = [
            program, "--model", blob, "--port", str(self.port), "--host",
            "127.0.0.1", "--no-webui", "--offline", "-c", str(4096 * slots),
            "-np", str(slots), "--log-verbosity", "4", "--no-log-prefix",
            "--no-log-timestamps", "--flash-attn", "off", "-b", "128", "-ub",
            "128", "-t", "1"]
        write_message("INFO", "llama_server.go:433", "starting llama-server",
                      f'cmd="{" ".join(command)}"')
        self.started = self.used = time.monotonic()
        self.process = subprocess.Popen(command, stdout=2)
        self.slots = threading.Semaphore(slots)
        self.users = 0

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection("127.0.0.1", self.port)

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            raise Refusal(500, "llama-server process has terminated")
        with contextlib.closing(self.connect()) as connection, \
                contextlib.suppress(ConnectionError):
            connection.request("GET", "/health")
            return connection.getresponse().status == 200
        return False

    def log_start(self) -> None:
        write_message("INFO", "llama_server.go:1362", "llama-server started "
                      f"in {time.monotonic() - self.started:.2f} seconds")

    def poll(self) -> int | None:
        return self.process.poll()

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()


class Server(ollama.Server):
    defaults = ollama.Server.defaults | {
        "version": "0.33.0", "log": True, "slots": 1, "tools": True,
        "llama_server": "",  # the runners' program
        "weights": "",       # every model's file; the blobs are made beside it
    }
    routes = {"/api/generate": "relay", "/api/chat": "relay",
              "/api/show": "show"}

    def __init__(self, models: list[str], settings: dict[str, Any]) -> None:
        super().__init__(models, settings)
        self.scheduler = threading.Lock()
        for model in self.models:
            with contextlib.suppress(FileExistsError):
                os.link(self.settings.weights, self.blob(model))

    def run(self, host: str, port: int) -> None:
        write_message("INFO", "routes.go:2008", f"Listening on {host}:{port} "
                      f"(version {self.settings.version})")
        super().run(host, port)

    def log(self, *words: Any) -> None:
        pass

    def blob(self, model: str) -> str:
        return f"{os.path.dirname(self.settings.weights)}/sha256-" + \
            hashlib.sha256(model.encode()).hexdigest()

    def use_loaded(self, model: str) -> Runner | None:
        with self.changed:
            if (runner := self.runners.get(model)) is not None:
                runner.users += 1
            return runner

    def evict(self) -> None:
        """Prefer an idle runner, and kill it once its requests are over."""
        with self.changed:
            model, runner = min(self.runners.items(), key=lambda item: (
                item[1].users > 0, item[0]))
            self.changed.wait_for(lambda: runner.users == 0)
            self.loaded.remove(model)
            self.runners.pop(model).stop()

    def load(self, request: Request, model: str) -> Runner:
        runner = Runner(self.settings.llama_server, self.blob(model),
                        self.settings.slots)
        try:
            await_condition(request, runner.is_ready)
        except Refusal as refusal:
            if refusal.status == 499:
                write_message("WARN", "llama_server.go:1301", "client "
                              "connection closed before llama-server finished "
                              "loading, aborting load")
                refusal.message = "timed out waiting for llama-server to " \
                    "start: context canceled"
            write_message("INFO", "sched.go:641", "Load failed", "model="
                          f'{self.blob(model)} error="{refusal.message}"')
            runner.stop()
            raise
        runner.log_start()
        write_message("INFO", "images.go:381", "template selection",
                      f"model=registry.ollama.ai/library/{model}")
        with self.changed:
            runner.users = 1
            self.runners[model] = runner
            self.loaded.append(model)
            write_message("INFO", "sched.go:728", "loaded runners",
                          f"count={len(self.loaded)}")
            runner.log_start()
        return runner

    def schedule(self, request: Request, model: str) -> Runner:
        if runner := self.use_loaded(model):
            return runner
        await_condition(request, lambda: self.scheduler.acquire(False))
        try:
            if runner := self.use_loaded(model):
                return runner
            if len(self.runners) >= self.settings.max_loaded:
                self.evict()
            return self.load(request, model)
        finally:
            self.scheduler.release()

    @contextlib.contextmanager
    def hold_slot(self, request: Request, model: str) -> Iterator[Runner]:
        runner = self.schedule(request, model)
        try:
            while not runner.slots.acquire(timeout=POLL_S):
                if has_left(request):
                    write_message("INFO", "llama_server.go:1895", "aborting "
                                  "chat request due to client closing the "
                                  "connection")
                    raise Refusal(500, "context canceled")
            try:
                yield runner
            finally:
                runner.slots.release()
        finally:
            with self.changed:
                runner.users -= 1
                self.changed.notify_all()

    def read_events(self, request: Request,
                    runner: Runner) -> Iterator[dict[str, Any]]:
        body = request.body
        with contextlib.closing(runner.connect()) as connection:
            connection.request("POST", "/v1/chat/completions", json.dumps({
                "messages": body.get("messages") or [
                    {"role": "user", "content": body.get("prompt", "")}],
                "tools": body.get("tools", []), "stream": True,
                "max_tokens": self.token_limit(request) or -1}))
            with cancel_with(request, connection.sock), \
                    contextlib.suppress(OSError, http.client.HTTPException), \
                    connection.getresponse() as response:
                for line in response:
                    if line.startswith(b"data: {") and line.endswith(b"\n"):
                        yield json.loads(line[len("data: "):])

    def translate(self, request: Request,
                  runner: Runner) -> Iterator[dict[str, Any]]:
        """Yield the lines of Ollama's response."""
        def line(text: str, **more: Any) -> dict[str, Any]:
            message = {"role": "assistant", "content": text, **more}
            output = {"response": text} if request.route == "/api/generate" \
                else {"message": message}
            return {"model": request.model, **output, "done": False}

        name, arguments, last = "", "", None
        for event in self.read_events(request, runner):
            delta = event["choices"][0]["delta"]
            for call in delta.get("tool_calls", []):
                name += call["function"].get("name", "")
                arguments += call["function"].get("arguments", "")
            if delta.get("content"):
                yield line(delta["content"])
            if event["choices"][0]["finish_reason"]:
                last = event
        if last is None:
            raise Refusal(500, "context canceled")
        if name:
            yield line("", tool_calls=[{"function": {
                "name": name, "arguments": json.loads(arguments)}}])
        times, reason = last["timings"], last["choices"][0]["finish_reason"]
        yield line("") | {
            "done": True, "done_reason": reason.replace("tool_calls", "stop"),
            "prompt_eval_count": times["cache_n"] + times["prompt_n"],
            "prompt_eval_duration": int(times["prompt_ms"] * 1e6),
            "eval_count": times["predicted_n"],
            "eval_duration": int(times["predicted_ms"] * 1e6)}

    def relay(self, request: Request) -> None:
        model = self.find_model(request.model)
        with self.hold_slot(request, model) as runner, \
                contextlib.closing(self.translate(request, runner)) as lines:
            if request.body.get("stream") is False:
                request.reply(merge(list(lines)))
                return
            # An error before the first line still sets the status.
            first = next(lines)
            with request.stream("application/x-ndjson"):
                request.send_chunk(request.dump(first) + "\n")
                try:
                    for line in lines:
                        request.send_chunk(request.dump(line) + "\n")
                except Refusal as refusal:
                    request.send_chunk(
                        request.dump({"error": refusal.message}) + "\n")


def merge(lines: list[dict[str, Any]]) -> dict[str, Any]:
    if "response" in lines[-1]:
        return lines[-1] | {
            "response": "".join(line["response"] for line in lines)}
    message: dict[str, Any] = {}
    for line in lines:
        message |= line["message"] | {
            "content": message.get("content", "") + line["message"]["content"]}
    return lines[-1] | {"message": message}
