"""Usage: serve strict KIND MODEL...

A backend that refuses what its kind refuses, and otherwise responds with the
request as its text.  It prints its port.  The kinds are vllm, lm-studio,
hosted (which has Mistral's errors), and ollama, which drops every request.
The prompt "abort" or "fail" causes a failure after status 200.
"""
from .service import Service
from .transport import Refusal

CONTEXT, PROMPT_TOKENS = 4096, 100
HOSTED_MEMBERS = {"model", "messages", "stream", "max_tokens", "temperature"}


def list_pages(kind, models):
    if kind == "ollama":
        tags = {"models": [dict(name=name + ":latest") for name in models]}
        return {"/api/version": {"version": "0.24.0"}, "/api/tags": tags,
                "/api/ps": tags}
    owner = "organization_owner" if kind == "lm-studio" else kind
    return {"/health": {}, "/v1/models": {"data": [
        dict(id=name, owned_by=owner, max_model_len=CONTEXT)
        for name in models]}}


class Server(Service):
    protocol = "HTTP/1.0"

    def __init__(self, kind, *models):
        self.kind, self.models = kind, models
        self.pages = list_pages(kind, models)

    def validate(self, request):
        body = request.body
        if request.headers.get_all("Content-Type") != ["application/json"]:
            raise Refusal(400, "unsupported media type")
        if body.get("max_tokens", 0) > CONTEXT:
            raise Refusal(
                400, "max_tokens cannot be greater than max_model_len")
        if not request.path.endswith("/completions"):
            raise Refusal(404, "no such path")
        if request.model == "forbidden":
            raise Refusal(401, "bad key " + request.headers["Authorization"])
        if self.kind == "hosted" and (extra := set(body) - HOSTED_MEMBERS):
            raise Refusal(422, {"detail": [
                dict(type="extra_forbidden", loc=[name]) for name in extra]})
        if request.model not in self.models:
            raise Refusal(404, "no such model")
        form = body.get("response_format", {}).get("type")
        if self.kind == "lm-studio" and form == "json_object":
            raise Refusal(400, "the format must be json_schema or text")
        if "tools" in body:
            raise Refusal(400, "tool choice requires --enable-auto-tool-choice")
        if PROMPT_TOKENS + body.get("max_tokens", 0) > CONTEXT:
            raise Refusal(
                400, f"the maximum context length is {CONTEXT} tokens")

    def echo(self, request):
        if '"fail"' in request.text:
            request.reply(b' \n{"error": {"message": "failed"}}')
            return
        reason = "abort" if '"abort"' in request.text else "stop"
        events = [request.dump(dict(id="1", choices=[choice])) for choice in (
            dict(delta={"content": request.text}), dict(finish_reason=reason))]
        text = "".join(f"data: {event}\n\n" for event in events + ["[DONE]"])
        request.reply(text, media="text/event-stream")

    def handle(self, request):
        if request.command == "GET":
            page = self.pages.get(request.path)
            request.reply(page, 404 if page is None else 200)
        elif self.kind != "ollama":
            try:
                self.validate(request)
                self.echo(request)
            except Refusal as refusal:
                request.reply(dict(object="error", message=refusal.message),
                              refusal.status)
