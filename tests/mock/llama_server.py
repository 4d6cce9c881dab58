"""llama-server with one model, which it serves under any name."""
from . import openai, server_log
from .transport import Refusal

ERROR_TYPES = {400: "invalid_request_error", 401: "authentication_error",
               404: "not_found_error", 501: "not_supported_error"}
FLAGS = {"/v1/embeddings": "--embeddings", "/v1/rerank": "--reranking"}


class Server(openai.Server):
    owner = "llamacpp"
    types = {"messages": list}
    defaults = openai.Server.defaults | {"slots": 4, "log": False,
                                         "prefills": True}
    routes = openai.Server.routes | {"/v1/rerank": "rerank",
                                     "/tokenize": "tokenize",
                                     "/apply-template": "apply_template"}
    optional = (*openai.Server.optional, *FLAGS)

    def describe(self, model):
        return super().describe(model) | {"meta": {"size": 1 << 20}}

    def documents(self):
        return super().documents() | {
            "/health": {"status": "ok"},
            "/props": {"total_slots": self.settings.slots},
            "/slots": [{"id": slot, "is_processing": False}
                       for slot in range(self.settings.slots)]}

    def occupy(self, job):
        if not self.settings.log:
            return super().occupy(job)
        return server_log.task(job, prefix="0.01.937.814 I ")

    def find_model(self, name):
        return self.models[0]

    def validate(self, request):
        if request.body is None:
            raise Refusal(500, "[json.exception.parse_error.101] parse error")
        super().validate(request)
        # The real server ignores an option of the wrong type.
        request.body = {name: value for name, value in request.body.items()
                        if isinstance(value, openai.TYPES.get(name, object))}
        kind = (request.body.get("response_format") or {}).get("type", "text")
        if kind not in ("text", "json_object", "json_schema"):
            raise Refusal(400, f"invalid response_format type: {kind}")

    def apply_template(self, request):
        """Leave a final message of the assistant open, unless that is off."""
        messages, start = list(request.body.get("messages", [])), ""
        if self.settings.prefills and messages and \
                messages[-1].get("role") == "assistant":
            start = messages.pop().get("content", "")
        request.reply({"prompt": "".join(
            f"<{message.get('role')}>{message.get('content')}<end>"
            for message in messages) + f"<assistant>{start}"})

    def format_logprobs(self, positions):
        return {"content": [
            {"top_logprobs": [{"token": token, "logprob": logprob}
                              for token, logprob in position.items()]}
            for position in positions]}

    def streams_usage(self, request):
        return "chat" not in request.route or super().streams_usage(request)

    def format_error(self, request, refusal):
        kind = ERROR_TYPES.get(refusal.status, "server_error")
        return {"error": {"code": refusal.status, "message": refusal.message,
                          "type": kind}}

    def reply_not_found(self, request):
        if request.route in FLAGS:
            raise Refusal(501, f"Start the server with {FLAGS[request.route]}")
        raise Refusal(404, "File Not Found")
