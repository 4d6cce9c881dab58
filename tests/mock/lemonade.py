"""Lemonade.  It imitates Ollama's lists, and serves its web application for
unknown paths outside the APIs."""
from . import desktop


class Server(desktop.Server):
    owner = "lemonade"

    def describe(self, model):
        return super().describe(model) | {
            "recipe": "llamacpp", "downloaded": True,
            "context_length": self.settings.context,
            "labels": ["tool-calling", "vision"]}

    def documents(self):
        return super().documents() | {
            "/api/v1/health": {
                "status": "ok", "version": "10.3.0",
                "model_loaded": next(iter(self.loaded), None),
                "all_models_loaded": [
                    {"model_name": model, "type": "llm", "recipe": "llamacpp",
                     "recipe_options": {"ctx_size": self.settings.context}}
                    for model in self.loaded]},
            "/api/version": {"version": "0.16.1"},
            "/api/tags": desktop.ollama_list(self.models, "llamacpp"),
            "/api/ps": desktop.ollama_list(self.loaded, "llamacpp")}

    def reply_not_found(self, request):
        if request.command == "GET" and \
                not request.path.startswith(("/api", "/v0", "/v1")):
            request.reply("<!doctype html>", media="text/html")
        else:
            super().reply_not_found(request)
