"""LM Studio.  It responds to unknown paths with status 200 and an error."""
from . import desktop


class Server(desktop.Server):
    owner = "organization_owner"

    def describe_state(self, model):
        entry = {"id": model, "object": "model", "type": "vlm",
                 "quantization": "Q4_K_M", "state": "not-loaded",
                 "max_context_length": 131072, "capabilities": ["tool_use"]}
        if model in self.loaded:
            entry.update(state="loaded",
                         loaded_context_length=self.settings.context)
        return entry

    def documents(self):
        return super().documents() | {"/api/v0/models": {
            "object": "list",
            "data": list(map(self.describe_state, self.models))}}

    def reply_not_found(self, request):
        request.reply('{"error":"Unexpected endpoint or method. '
                      f'({request.command} {request.path})"}}',
                      media="application/json")
