"""llama-swap.  It runs one engine at a time, starts it on demand, and logs
"engine MODEL PID".  A request for another model waits until the running
requests have ended.  Models whose names start with "unlisted" are served but
not listed."""
import contextlib
import threading

from . import engine, openai
from .scheduler import set_title


class Server(engine.Server):
    owner = "llama-swap"
    optional = engine.Server.optional + openai.NEWER_APIS

    def __init__(self, models, settings):
        super().__init__(models, settings)
        self.turn = threading.Condition()
        self.users = 0
        self.current = self.state = None

    def run(self, host, port):
        set_title("llama-swap", ["llama-swap", "--config", "config.yaml"])
        super().run(host, port)

    def swap(self, model):
        if self.engine is not None:
            self.state = "stopping"
            self.engine.set_fault("exit")
            self.engine.process.stdin.close()
        self.current, self.state = model, "starting"
        self.start_engine("llama-server", "--model", model + ".gguf")
        self.log("engine", model, self.engine.process.pid)
        # A test can end the load by setting its duration to zero.
        with self.changed:
            self.changed.wait_for(lambda: self.settings.load == 0,
                                  self.settings.load)
        self.state = "ready"

    @contextlib.contextmanager
    def occupy(self, job):
        with self.turn:
            self.turn.wait_for(
                lambda: self.current == job.model or self.users == 0)
            if self.current != job.model or not self.engine.is_alive():
                self.swap(job.model)
            self.users += 1
        try:
            yield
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
        # A model counts as loaded from the moment that its server starts.
        loaded = self.running() and self.current == model
        return super().describe(model) | {
            "meta": {"llamaswap": {"type": "model"}},
            "status": {"value": "loaded" if loaded else "unloaded"}}

    def documents(self):
        return super().documents() | {
            "/health": "OK", "/running": {"running": self.running()},
            "/api/version": {"version": "v250", "commit": "0",
                             "build_date": "unknown"}}

    def find_model(self, name):
        return name if name.startswith("unlisted") else super().find_model(name)

    def needs_key(self, path):
        return path != "/health"

    def reply_not_found(self, request):
        request.reply("404 page not found\n", 404)
