"""SGLang.  It accepts any model name, but takes what follows a colon for a LoRA
adapter.  The models after the first are its adapters.  Only realtime_tokens
moves before a request ends, and the engine uses the CPU even when it is idle.

Unlike the real server, the mock updates its gauges at every step, and its
/health generates no token."""
from . import engine, openai
from .scheduler import set_title
from .transport import Refusal


class Server(engine.Server):
    owner = "sglang"
    defaults = engine.Server.defaults | {
        "metrics": False,
        "queue": None,  # requests that may wait; others get status 503
    }
    optional = engine.Server.optional + openai.NEWER_APIS
    traits = dict.fromkeys(engine.Server.traits, True)

    def run(self, host, port):
        self.start_engine("sglang::scheduler")
        set_title("python3", ["python3", "-m", "sglang.launch_server",
                              "--model-path", self.models[0]])
        super().run(host, port)

    def describe(self, model):
        return super().describe(model) | {
            "root": model, "max_model_len": self.settings.context,
            "parent": None if model == self.models[0] else self.models[0]}

    def metrics(self):
        count = self.engine.count
        modes = {"prefill_compute": count["prefilled"],
                 "decode": count["decoded"]}
        return self.format_metrics('engine_type="unified",tp_rank="0"', [
            ("num_running_reqs", "", count["running"]),
            ("num_queue_reqs", "", count["waiting"]),
            ("token_usage", "", count["kv"]),
            ("num_requests_total", "", count["requests"]),
            # These series appear with their first token.
            *(("realtime_tokens_total", f',mode="{mode}"', tokens)
              for mode, tokens in modes.items() if tokens)])

    def documents(self):
        state = {"effective_max_running_requests_per_dp": self.settings.slots}
        return super().documents() | {
            "/health": self.health,
            "/metrics": self.metrics if self.settings.metrics else None,
            "/server_info": {"version": "0.5.23", "internal_states": [state]}}

    def needs_key(self, path):
        return not path.startswith(("/health", "/metrics"))

    def find_model(self, name):
        adapter = name.partition(":")[2]
        if adapter and adapter not in self.models[1:]:
            raise Refusal(400, f"the LoRA adapter {adapter} is not loaded")
        return adapter or self.models[0]

    def plan(self, request):
        if self.settings.queue is not None and len(self.engine.jobs) >= \
                self.settings.slots + self.settings.queue:
            raise Refusal(503, "the request queue is full")
        return super().plan(request)

    def format_error(self, request, refusal):
        error = super().format_error(request, refusal)["error"]
        return error | {"object": "error"}
