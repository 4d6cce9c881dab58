"""Desktop servers, which serve one request at a time.  They load a model on its
first request, evict the previous one, and log "load MODEL"."""
import contextlib
import threading
import time

from . import openai


def ollama_list(names, family):
    return {"models": [{"name": name + ":latest", "model": name + ":latest",
                        "size": 0, "digest": "sha256:" + "0" * 64,
                        "details": {"format": "gguf", "family": family}}
                       for name in names]}


class Server(openai.Server):
    separators = (", ", ": ")
    defaults = openai.Server.defaults | {"context": 8192, "tokens": 1}
    optional = openai.Server.optional + openai.NEWER_APIS

    def __init__(self, models, settings):
        super().__init__(models, settings)
        self.slot = threading.Lock()
        self.loaded = []

    @contextlib.contextmanager
    def occupy(self, job):
        with self.slot:
            if job.model not in self.loaded:
                self.log("load", job.model)
                self.loaded = []
                time.sleep(self.settings.load)
                self.loaded = [job.model]
            yield

    def reply_not_found(self, request):
        request.reply("Not Found", 404, "text/html")
