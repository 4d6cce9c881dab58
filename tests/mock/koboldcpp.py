"""KoboldCpp.  It serves the first model under any name, and imitates Ollama's
lists.  Further models are listed as in its router mode."""
from . import desktop


class Server(desktop.Server):
    owner = "koboldcpp"

    def __init__(self, models, settings):
        super().__init__(models, settings)
        self.loaded = models[:1]

    def find_model(self, name):
        return self.models[0]

    def describe(self, model):
        return super().describe(model) | {"root": "koboldcpp"}

    def documents(self):
        models = desktop.ollama_list(["koboldcpp"], "koboldcpp")
        return super().documents() | {
            "/api/extra/version": {"result": "KoboldCpp", "version": "1.110",
                                   "llm": True, "vision": True},
            "/api/extra/true_max_context_length": {
                "value": self.settings.context},
            "/api/version": {"version": "0.7.0"},
            "/api/tags": models, "/api/ps": models}
