"""A generic server with the APIs of OpenAI and Anthropic, such as a hosted API.
The other mocks derive from it."""
import contextlib
import dataclasses
import os
import time

from . import base
from .transport import Refusal

NUMBER = (int, float)
TYPES = {"stream": bool, "messages": list, "max_tokens": int, "seed": int,
         "temperature": NUMBER, "top_p": NUMBER, "presence_penalty": NUMBER,
         "frequency_penalty": NUMBER}
LIMITS = ("max_completion_tokens", "max_tokens", "max_output_tokens")
NEWER_APIS = ("/v1/messages", "/v1/responses")


@dataclasses.dataclass
class Job:
    """The output to generate for a request."""
    model: str
    prompt: str
    prompt_tokens: int
    tokens: int
    reason: str
    thinking: int = 0    # how many of the tokens are reasoning
    interval: float = 0  # seconds for each token
    chunks: int = 0      # engine steps for the prompt
    durations: dict = dataclasses.field(default_factory=dict)

    def usage(self):
        return {"prompt_tokens": self.prompt_tokens,
                "completion_tokens": self.tokens,
                "total_tokens": self.prompt_tokens + self.tokens}


def prompt_of(body):
    if body.get("messages"):
        return "".join(str(message.get("content", ""))
                       for message in body["messages"])
    return str(body.get("prompt") or body.get("input") or "")


def vectors_for(texts):
    return [[0.6, 0.8]] * (len(texts) if isinstance(texts, list) else 1)


def check_types(members, types, status=400):
    for name, kind in types.items():
        if not isinstance(members.get(name), (kind, type(None))):
            raise Refusal(status, f"{name} has the wrong type")


class Server(base.Server):
    owner = "system"
    reasoning_field = "reasoning_content"
    types = TYPES
    defaults = base.Server.defaults | {
        "context": None,        # in tokens; a token is four characters
        "prompt_tokens": None,  # reported instead of the prompt's length
        "tokens": None,         # the model stops after so many tokens
        "limit": 0,             # the token limit of a request that has none
        "text": " w{}",         # each token; {} is its number
        "logprob": -4.0,        # of the second-best token
        "thinking": 0,          # number of reasoning tokens
        "token_time": 0,        # seconds for each token
        "tools": False,         # the model calls the first tool
        "load": 0,              # seconds to load a model on demand
    }
    routes = {"/v1/chat/completions": "complete", "/v1/completions": "complete",
              "/v1/embeddings": "embed", "/v1/messages": "create_message",
              "/v1/responses": "create_response",
              "/v1/audio/speech": "speak",
              "/v1/audio/transcriptions": "transcribe",
              "/v1/audio/translations": "transcribe"}
    optional = tuple(path for path in routes if "audio" in path)

    def __init__(self, models, settings):
        super().__init__(models, settings)
        self.responses = {}

    def describe(self, model):
        return {"id": model, "object": "model", "created": 1,
                "owned_by": self.owner}

    def list_models(self):
        return {"object": "list", "data": list(map(self.describe, self.models))}

    def documents(self):
        return {"/v1/models": self.list_models, **self.responses}

    def validate(self, request):
        super().validate(request)
        check_types(request.body, self.types)
        if request.route in ("/v1/chat/completions", "/v1/messages") and \
                not request.body.get("messages"):
            raise Refusal(400, "messages is required")

    def find_model(self, name):
        if name not in self.models:
            raise Refusal(404, f"The model `{name}` does not exist.",
                          "model_not_found")
        return name

    def token_limit(self, request):
        return next(filter(None, map(request.body.get, LIMITS)), 0)

    def plan(self, request):
        """Return the job for a request, or refuse the request."""
        model, settings = self.find_model(request.model), self.settings
        self.inject_fault(request, model)
        prompt = prompt_of(request.body)
        limit = max(self.token_limit(request), 0) or settings.limit
        tokens = min(filter(None, (limit, settings.tokens)), default=16)
        job = Job(model, prompt,
                  settings.prompt_tokens or max(len(prompt) // 4, 1), tokens,
                  "length" if tokens == limit else "stop", settings.thinking,
                  settings.token_time)
        if settings.context and job.prompt_tokens > settings.context:
            raise Refusal(400, "the prompt is longer than the context of "
                          f"{settings.context} tokens")
        return job

    def occupy(self, job):
        """Return a context in which the job has its model and a slot."""
        return contextlib.nullcontext()

    def generate(self, request, job):
        """Yield the text of each token when it is ready."""
        for number in range(job.tokens):
            yield self.settings.text.format(number)
            time.sleep(job.interval)

    def embed(self, request):
        job = self.plan(request)
        vectors = vectors_for(request.body.get("input"))
        with self.occupy(job):
            request.reply({"object": "list", "model": request.model, "data": [
                {"object": "embedding", "index": index, "embedding": vector}
                for index, vector in enumerate(vectors)],
                "usage": {"prompt_tokens": job.prompt_tokens,
                          "total_tokens": job.prompt_tokens}})

    def rerank(self, request):
        request.reply({"model": self.plan(request).model,
                       "results": [{"index": 0, "relevance_score": 0.5}]})

    def tokenize(self, request):
        count = self.plan(request).prompt_tokens
        request.reply({"tokens": list(range(count))})

    def speak(self, request):
        self.plan(request)
        request.reply(bytes(range(256)) * 1024, media="audio/wav")

    def transcribe(self, request):
        self.plan(request)
        request.reply({"text": self.settings.text.format(0)})

    def complete(self, request):
        job, chat = self.plan(request), "chat" in request.route
        head = {"id": "cmpl-1", "created": int(time.time()),
                "model": request.model,
                "object": "chat.completion" if chat else "text_completion"}
        with self.occupy(job), \
                contextlib.closing(self.generate(request, job)) as texts:
            tokens = (("text" if not chat else self.reasoning_field
                       if number < job.thinking else "content", text)
                      for number, text in enumerate(texts))
            if request.body.get("stream"):
                head["object"] += ".chunk" * chat
                with request.stream():
                    self.stream_completion(request, job, head, tokens)
            else:
                self.send_completion(request, job, head, tokens)

    def tool_calls(self, request, arguments):
        tools = self.settings.tools and request.body.get("tools") or []
        return [{"index": 0, "id": "c1", "type": "function", "function": {
            "name": tool["function"]["name"], "arguments": arguments}}
            for tool in tools[:1]]

    def format_logprobs(self, positions):
        return {"top_logprobs": positions}

    def send_completion(self, request, job, head, tokens):
        fields, tokens = {}, list(tokens)
        if "chat" not in request.route and request.body.get("logprobs"):
            fields["logprobs"] = self.format_logprobs([
                {text: -0.1, "?": self.settings.logprob} for _, text in tokens])
        for field, text in tokens:
            fields[field] = fields.get(field, "") + text
        if calls := self.tool_calls(request, '{"input":"x"}'):
            fields["tool_calls"], job.reason = calls, "tool_calls"
        if "chat" in request.route:
            fields = {"message": {"role": "assistant", "content": None,
                                  **fields}}
        request.reply(dict(head, usage=job.usage(), choices=[
            {"index": 0, **fields, "finish_reason": job.reason}]))

    def streams_usage(self, request):
        return (request.body.get("stream_options") or {}).get("include_usage")

    def stream_completion(self, request, job, head, tokens):
        chat = "chat" in request.route

        def send(fields, reason=None):
            request.send_event(dict(head, choices=[{
                "index": 0, **({"delta": fields} if chat else fields),
                "finish_reason": reason}]))

        def send_error(refusal):
            error = self.format_error(request, refusal)
            request.send_event({"error": error.get("error", error)})

        if request.fault == "first":
            return send_error(Refusal(500, "out of memory"))
        try:
            for number, (field, text) in enumerate(tokens):
                if chat and number == 0:
                    send({"role": "assistant", "content": ""})
                send({field: text})
        except Refusal as refusal:
            send_error(refusal)
            return request.send_event("[DONE]")
        if request.fault == "cut":
            raise ConnectionAbortedError
        if request.fault == "half":
            return
        if request.fault == "late":
            send_error(Refusal(500, "out of memory"))
        if calls := self.tool_calls(request, '{"input":'):
            job.reason = "tool_calls"
            send({"tool_calls": calls})
            send({"tool_calls": [
                {"index": 0, "function": {"arguments": '"x"}'}}]})
        send({} if chat else {"text": ""}, job.reason)
        if self.streams_usage(request):
            request.send_event(dict(head, choices=[], usage=job.usage()))
        request.send_event("[DONE]")

    def create_message(self, request):
        def send(name, **fields):
            request.send_event({"type": name, **fields}, name)

        job = self.plan(request)
        end = {"stop_reason":
               "max_tokens" if job.reason == "length" else "end_turn"}
        usage = {"input_tokens": job.prompt_tokens, "output_tokens": 0}
        message = {"id": "msg_1", "type": "message", "role": "assistant",
                   "model": request.model, "content": [], "usage": usage}
        with self.occupy(job), \
                contextlib.closing(self.generate(request, job)) as texts:
            if not request.body.get("stream"):
                message["content"] = [{"type": "text", "text": "".join(texts)}]
                usage["output_tokens"] = job.tokens
                return request.reply(message | end)
            with request.stream():
                send("message_start", message=message)
                send("content_block_start", index=0,
                     content_block={"type": "text", "text": ""})
                for text in texts:
                    send("content_block_delta", index=0,
                         delta={"type": "text_delta", "text": text})
                send("content_block_stop", index=0)
                send("message_delta", delta=end,
                     usage={"output_tokens": job.tokens})
                send("message_stop")

    def create_response(self, request):
        """Generate and store a response.  Streaming is not imitated."""
        job = self.plan(request)
        previous = request.body.get("previous_response_id")
        if previous and f"/v1/responses/{previous}" not in self.responses:
            raise Refusal(404, "no such response")
        with self.occupy(job):
            text = "".join(self.generate(request, job))
        response = {
            "id": "resp_" + os.urandom(16).hex(), "object": "response",
            "model": request.model, "status": "completed",
            "output": [{"type": "message", "role": "assistant",
                        "content": [{"type": "output_text", "text": text}]}],
            "usage": {"input_tokens": job.prompt_tokens,
                      "output_tokens": job.tokens}}
        self.responses["/v1/responses/" + response["id"]] = response
        request.reply(response)
