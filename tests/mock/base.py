"""Settings, injected faults and the control endpoint of every mock."""
import collections
import os
import re
import threading
import types

from .transport import Listener, Refusal

# A fault applies to a request whose body contains FAULT:MODEL, or whose model
# is listed in the setting "faults".
REFUSALS = {
    "wrong": (400, "Invalid temperature.", "invalid_value"),
    "long": (400, "This model's maximum context length is 4096 tokens.",
             "context_length_exceeded"),
    "pay": (402, "Insufficient credits.", "payment_required"),
    "quota": (429, "You exceeded your current quota.", "insufficient_quota"),
    "limited": (429, "Try again later.", None, {"Retry-After": 30}),
    "busy": (429, "Try again later."),
    "fail": (500, "The server had an error.", "server_error"),
    "unloadable": (500, "unable to load model: /blobs/sha256-0"),
}
FAULTS = (
    *REFUSALS,
    "drop",   # Close the connection without a response.
    "exit",   # Log the request's ID, and end the process.
    "hold",   # Wait until the setting "faults" names another fault, or none.
    # The others apply to OpenAI streams.
    "first",  # Send only an error.
    "late",   # Send an error after the tokens.
    "half",   # End the stream without a finish reason.
    "cut",    # Close the connection after the tokens.
)


class Server:
    protocol = "HTTP/1.1"
    separators = (",", ":")
    defaults = {
        "key": None,      # the API key that requests must have
        "headers": {},    # added to every response
        "enable": "",     # optional paths to serve, separated by commas
        "disable": "",    # paths to omit, as an older version does
        "queries": True,  # False: a target with a query is not found
        "faults": {},     # the fault of each model
        "drop_first": 0,  # number of requests that get no response
        # Fixed responses, which take precedence.  Each has "match", a regular
        # expression for "METHOD PATH BODY", and either "body" or "chunks", a
        # list of [TEXT, COUNT].  "status", "media" and "headers" are optional.
        # With "faulty", the model's fault takes effect after the chunks.
        "replies": [],
    }
    # The handler of each POST path.  Optional paths need the setting "enable".
    routes = {}
    optional = ()

    def __init__(self, models, settings):
        self.models = models
        self.settings = types.SimpleNamespace(**self.defaults)
        self.changed = threading.Condition()
        self.requests = collections.deque(maxlen=1000)
        self.configure(settings)

    def configure(self, settings):
        for name in settings.keys() - self.defaults.keys():
            raise Refusal(400, f'invalid setting "{name}": expected one of ' +
                          ", ".join(self.defaults))
        with self.changed:
            vars(self.settings).update(settings)
            self.changed.notify_all()

    def run(self, host, port):
        listener = Listener((host, port), self)
        listener.serve(lambda port: print(port, flush=True))

    def log(self, *words):
        os.write(2, (" ".join(map(str, words)) + "\n").encode())

    def handle(self, request):
        try:
            if request.route == "/mock":
                self.control(request)
                return
            self.record(request)
            if self.settings.drop_first > 0:
                self.settings.drop_first -= 1
                raise ConnectionAbortedError
            if not self.send_fixed_reply(request):
                self.route(request)
        except Refusal as refusal:
            request.reply(self.format_error(request, refusal), refusal.status,
                          headers=refusal.headers)

    def control(self, request):
        if request.command == "GET":
            request.reply(list(self.requests))
        elif request.command == "DELETE":
            self.requests.clear()
            request.reply()
        else:
            self.configure(request.body)
            request.reply()

    def record(self, request):
        if request.command == "GET":
            return
        self.requests.append({
            "path": request.path, "target": request.target,
            "model": request.model,
            "headers": {name.lower(): value
                        for name, value in request.headers.items()},
            "body": request.body if len(request.text) < 65536 else None})
        self.log(request.command, request.path, request.model)

    def send_fixed_reply(self, request):
        for reply in map(dict, self.settings.replies):
            if not re.search(reply.pop("match"), f"{request.command} "
                             f"{request.path} {request.text}", re.DOTALL):
                continue
            faulty = reply.pop("faulty", False)
            if chunks := reply.pop("chunks", None):
                with request.stream(**reply):
                    for text, count in chunks:
                        request.send_chunk(text, count)
                    if faulty:
                        self.inject_fault(request, request.model)
            else:
                request.reply(**reply)
            return True
        return False

    def serves(self, path):
        return path not in self.settings.disable.split(",") and (
            path not in self.optional or
            path in self.settings.enable.split(","))

    def route(self, request):
        path, key = request.route, self.settings.key
        if key and self.needs_key(path) and \
                request.headers["Authorization"] != f"Bearer {key}":
            self.reply_unauthorized(request)
        elif not self.serves(path) or \
                (path != request.target and not self.settings.queries):
            self.reply_not_found(request)
        elif request.command == "GET" and \
                (document := self.documents().get(path)) is not None:
            request.reply(document() if callable(document) else document)
        elif request.command == "POST" and path in self.routes:
            self.validate(request)
            getattr(self, self.routes[path])(request)
        else:
            self.reply_not_found(request)

    def inject_fault(self, request, model):
        """Raise the request's fault, or leave its name in request.fault."""
        marked = next((fault for fault in FAULTS
                       if f"{fault}:{request.model}" in request.text), None)
        with self.changed:
            while (fault := self.settings.faults.get(model, marked)) == "hold":
                self.changed.wait()
        if fault is not None:
            self.log("fault", fault, model)
        if fault in REFUSALS:
            raise Refusal(*REFUSALS[fault])
        if fault == "exit":
            self.log("exit", request.headers["X-Request-Id"])
            os._exit(2)
        if fault == "drop":
            raise ConnectionAbortedError
        request.fault = fault

    # Each kind of server overrides some of the following methods.

    def documents(self):
        """Map each GET path to its body, or to a function that returns it."""
        return {}

    def validate(self, request):
        if request.body is None:
            raise Refusal(400, "the body is not a JSON object")

    def needs_key(self, path):
        return True

    def format_error(self, request, refusal):
        return {"error": {"message": refusal.message, "param": None,
                          "type": refusal.code or "invalid_request_error",
                          "code": refusal.code}}

    def reply_unauthorized(self, request):
        raise Refusal(401, "Incorrect API key.", "invalid_api_key")

    def reply_not_found(self, request):
        raise Refusal(404, "Unknown URL.", "unknown_url")
