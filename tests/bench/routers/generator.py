"""Send a scene's requests, and keep the clients' ledger."""
import asyncio
import math
import random
import time
from collections.abc import Sequence

import chat
from ledger import Entry
from scenes import Scene
from workloads import Conversation

# A client gives up after this many seconds, and its request has failed.
TIMEOUT = 90


class Clients:
    """The clients of one run.  They start no request after "seconds"."""

    def __init__(self, scene: Scene, seed: int, ports: Sequence[int],
                 key: str | None, seconds: float | None) -> None:
        self.scene = scene
        self.ports = ports
        self.key = key
        self.seconds = seconds or math.inf
        # Simulated servers are reused.  With new text, no run benefits from
        # what an earlier one left in their caches.
        words = random.Random(None if scene.simulated else f"text {seed}")
        self.conversations = scene.workload.draw(random.Random(seed), words)
        self.entries: list[Entry] = []

    def make_body(self, model: int, messages: list[dict], tokens: int) -> dict:
        body = {"model": f"model{model}", "messages": messages,
                "max_tokens": tokens, "ignore_eos": True, "temperature": 0,
                "stream": self.scene.workload.streams}
        if body["stream"]:
            body["stream_options"] = {"include_usage": True}
        return body

    async def converse(self, number: int, conversation: Conversation,
                       start: float) -> None:
        port = self.ports[number % len(self.ports)]
        stretch = self.scene.stretch
        messages = []
        for turn in conversation.turns:
            now = time.monotonic() - start
            due = max(stretch * turn.due, now + stretch * turn.pause)
            if due > self.seconds:
                return
            await asyncio.sleep(due - now)
            if turn.system:
                messages = [{"role": "system", "content": turn.system}]
            messages.append({"role": "user", "content": turn.prompt})
            body = self.make_body(conversation.model, messages,
                                  turn.output_tokens)
            entry, text = await chat.send(number, port, body, key=self.key,
                                          timeout=stretch * TIMEOUT)
            self.entries.append(entry)
            messages.append({"role": "assistant",
                             "content": turn.reply or text or "No response."})

    async def run(self) -> None:
        start = time.monotonic()
        await asyncio.gather(*(
            self.converse(number, conversation, start)
            for number, conversation in enumerate(self.conversations)))


def send_requests(runs: Sequence[Clients]) -> None:
    """Send the requests of all the runs at the same time."""
    async def run_all() -> None:
        await asyncio.gather(*(clients.run() for clients in runs))
    asyncio.run(run_all())
