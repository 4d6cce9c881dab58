"""vLLM.  It compares model names exactly.  It counts each output token at once,
but a prompt only with its first output token; until then only the KV cache
usage grows.  The mock has the development paths for sleep mode, and logs
"asleep" for a request that arrives while it sleeps."""
from . import engine
from .scheduler import set_title
from .transport import Refusal

RANGES = {
    "temperature": lambda value: value >= 0,
    "top_p": lambda value: 0 < value <= 1,
    "top_k": lambda value: value >= -1,
    "presence_penalty": lambda value: -2 <= value <= 2,
    "frequency_penalty": lambda value: -2 <= value <= 2,
    "repetition_penalty": lambda value: value > 0,
    "max_tokens": lambda value: value >= 1,
    "response_format": lambda value: value.get("type") in (
        "text", "json_object", "json_schema", "structural_tag"),
}


class Server(engine.Server):
    owner = "vllm"
    reasoning_field = "reasoning"
    routes = engine.Server.routes | {
        "/sleep": "set_sleep", "/wake_up": "set_sleep", "/score": "score",
        "/v1/load_lora_adapter": "load_adapter"}
    optional = (*engine.Server.optional, "/v1/embeddings", "/v1/rerank",
                "/score", "/v1/load_lora_adapter")
    sleeping = False

    def run(self, host, port):
        self.start_engine("VLLM::EngineCore")
        set_title("vllm", ["python3", "/usr/bin/vllm", "serve", self.models[0]])
        super().run(host, port)

    def describe(self, model):
        return super().describe(model) | {
            "root": model, "parent": None,
            "max_model_len": self.settings.context}

    def metrics(self):
        count = self.engine.count
        if not self.settings.metrics:
            return "python_info 1.0\n"
        return self.format_metrics('engine="0"', [
            ("num_requests_running", "", count["running"]),
            ("num_requests_waiting", "", count["waiting"]),
            ("kv_cache_usage_perc", "", count["kv"]),
            ("num_preemptions_total", "", 0),
            ("iteration_tokens_total_count", "", count["iterations"]),
            ("request_success_total", ',finished_reason="length"',
             count["requests"]),
            ("engine_sleep_state", ',sleep_state="awake"', not self.sleeping)])

    def documents(self):
        return super().documents() | {
            "/health": self.health, "/metrics": self.metrics,
            "/version": {"version": "0.32.0"},
            "/is_sleeping": {"is_sleeping": self.sleeping}}

    def needs_key(self, path):
        return path.startswith("/v1")

    def validate(self, request):
        if request.text and request.headers.get_content_type() not in (
                "application/json", "multipart/form-data"):
            raise Refusal(400, "Unsupported Media Type: Only "
                          "'application/json' is allowed")
        super().validate(request)
        body = request.body
        for name, is_valid in RANGES.items():
            if body.get(name) is not None and not is_valid(body[name]):
                raise Refusal(400, f"{name} is out of range, got {body[name]}")
        if body.get("stream_options") and not body.get("stream"):
            raise Refusal(400, "Stream options can only be defined when "
                          "`stream=True`.")
        if body.get("tools") and not self.settings.tools and \
                body.get("tool_choice") != "none":
            raise Refusal(400, '"auto" tool choice requires '
                          "--enable-auto-tool-choice and --tool-call-parser "
                          "to be set")

    def token_limit(self, request):
        default = 16 if request.route == "/v1/completions" and \
            "max_tokens" not in request.body else 0
        return super().token_limit(request) or default

    def plan(self, request):
        limit, context = self.token_limit(request), self.settings.context
        if limit > context:
            raise Refusal(400, f"max_tokens={limit} cannot be greater than "
                          f"max_model_len={context}.")
        job = super().plan(request)
        if job.chunks == 0 and job.prompt_tokens + limit > context:
            raise Refusal(400, "This model's maximum context length is "
                          f"{context} tokens. However, you requested {limit} "
                          "output tokens.")
        if self.sleeping:
            self.log("asleep")
        return job

    def set_sleep(self, request):
        self.sleeping = request.route == "/sleep"
        request.reply()

    def score(self, request):
        request.reply({"usage": self.plan(request).usage(), "data": [
            {"index": index, "score": 0.5} for index in range(200)]})

    def load_adapter(self, request):
        request.reply("Success")
