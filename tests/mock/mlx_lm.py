"""mlx-lm.  It lists models without an owner or state, and has no embeddings."""
from . import desktop


class Server(desktop.Server):
    protocol = "HTTP/1.0"
    optional = (*desktop.Server.optional, "/v1/embeddings")

    def describe(self, model):
        return {"id": model, "object": "model", "created": 1}

    def documents(self):
        return super().documents() | {"/health": {"status": "ok"}}
