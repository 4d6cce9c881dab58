"""rack-server.py NODE VERSION_FILE JOURNAL

The mock Ollama of rack-soak.sh, on its usual port.  It starts in two seconds
with the model m loaded, and generates 40 tokens a second in each of four slots.

A version that ends in "-bad" fails every chat that offers tools.  After SIGUSR1
the output is garbage until the next start.  The prompt "fatal" makes the server
exit.  The IDs of the affected requests are appended to JOURNAL.
"""
import contextlib
import os
import signal
import sys
import time
from pathlib import Path

from mock import ollama
from mock.transport import Refusal

PORT = 11434
START_S = 2
FATAL_AFTER_S = 0.3


class Server(ollama.Server):
    def __init__(self, node, version, journal):
        super().__init__(["m"], {
            "version": version, "loaded": 1, "load": 2, "slots": 4,
            "token_time": 0.025, "byte_time": 0.0002})
        self.node, self.journal = node, journal
        self.is_garbled = False
        self.running = set()

    def note(self, what, *ids):
        with open(self.journal, "a") as file:
            file.write(" ".join([str(time.time_ns() // 10**6), what, self.node,
                                 *filter(None, ids)]) + "\n")

    def garble(self, *_):
        self.is_garbled = True

    def route(self, request):
        """Show the prompt on demand, so that a stream can be resumed."""
        if not (request.body or {}).get("_debug_render_only"):
            with self.track(request.headers["X-Request-Id"]):
                return super().route(request)
        *earlier, last = request.body["messages"]
        prompt = "<end>".join(f"<{message['role']}>{message['content']}"
                              for message in (*earlier, last))
        if last["role"] != "assistant":
            prompt += "<end><assistant>"
        request.reply({"_debug_info": {"rendered_template": prompt}})

    @contextlib.contextmanager
    def track(self, name):
        self.running.add(name)
        try:
            yield
        finally:
            self.running.discard(name)

    def validate(self, request):
        # The base class either refuses tools, or always calls them.
        request.has_tools = bool((request.body or {}).pop("tools", None))
        super().validate(request)

    def capabilities(self, model):
        return ["completion", "tools"]

    def plan(self, request):
        if request.has_tools and self.settings.version.endswith("-bad"):
            self.note("spoil", request.headers["X-Request-Id"])
            raise Refusal(500, "an error was encountered while running the "
                          "model: unexpected EOF")
        return super().plan(request)

    def generate(self, request, job):
        if job.prompt == "fatal":
            time.sleep(FATAL_AFTER_S)
            self.note("crash", *self.running.copy())
            os._exit(2)
        if is_garbled := self.is_garbled:
            self.note("spoil", request.headers["X-Request-Id"])
        # A resumed chat ends with the tokens so far.
        first = job.prompt.count(" w") if request.body.get("messages") else 0
        for number in range(first, first + job.tokens):
            yield "@" if is_garbled else f" w{number}"
            time.sleep(job.interval)


def main(node, version_file, journal):
    server = Server(node, Path(version_file).read_text().strip(), journal)
    signal.signal(signal.SIGUSR1, server.garble)
    time.sleep(START_S)
    server.run("127.0.0.1", PORT)


main(*sys.argv[1:])
