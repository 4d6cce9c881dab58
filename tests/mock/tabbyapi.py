"""TabbyAPI with inline_model_loading, as a client with an admin key sees it."""
from . import desktop


class Server(desktop.Server):
    owner = "tabbyAPI"

    def documents(self):
        return super().documents() | {
            "/health": {"status": "healthy", "issues": []}}
