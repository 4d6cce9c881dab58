"""Send a small seeded workload to an Ollama with the models m0, m1 and m2.

    mixed.py run SEED PORT SECONDS >RESULT
    mixed.py compare DIRECT_RESULT RESULT

A run counts a stall if no request ends for that many seconds.  It then unloads
the models, so that the remaining requests can end.
"""
import asyncio
import json
import os
import random
import sys
import time
from pathlib import Path
from typing import Any, NamedTuple

import chat

STALLS_MAX = 8
TIMEOUT_S = 600
MODELS = [f"m{i}" for i in range(int(os.environ.get("MIXED_MODELS", 3)))]
PROGRAMS = [("ollama-python/0.6.5", "/api/generate"),
            ("Python/3.11 aiohttp/3.12.15", "/api/chat"),
            ("ollama-js/0.6.4", "/api/chat"),
            ("OpenAI/Python 2.8.1", "/v1/chat/completions")]


class Client(NamedTuple):
    """A client that sends the same request in each of its turns."""

    agent: str
    path: str
    body: dict[str, Any]
    start_s: float
    turns: int
    cancel_s: float | None


def draw_body(draw: random.Random, path: str) -> dict[str, Any]:
    tokens = draw.choice([4, 200, 500])
    body: dict[str, Any] = {"model": draw.choice(MODELS),
                            "stream": draw.random() < 0.6}
    if path == "/api/generate":
        body["prompt"] = "Hi"
    else:
        body["messages"] = [{"role": "user", "content": "Hi"}]
    # Ollama ends a response that repeats a token, so the sampling is random.
    sampling = {"temperature": 2, "seed": 1}
    if path.startswith("/v1"):
        return body | sampling | {"max_tokens": tokens}
    body["options"] = sampling | {"num_predict": tokens}
    if context := draw.choice([None, None, None, 1024, 8192]):
        body["options"]["num_ctx"] = context
    keep_alive = draw.choice([None, None, "30m", "30m", -1, 0])
    return body if keep_alive is None else body | {"keep_alive": keep_alive}


def draw_clients(seed: int) -> list[Client]:
    draw = random.Random(seed)
    clients, start_s = [], 0.0
    for _ in range(draw.randint(2, 4)):
        agent, path = draw.choice(PROGRAMS)
        body = draw_body(draw, path)
        count, turns = draw.choice([(1, 1), (1, 3), (2, 2), (6, 1), (6, 1)])
        for _ in range(count):
            cancel_s = draw.uniform(0.05, 2) if draw.random() < 0.15 else None
            # A cut stream can hang Ollama with or without drover, because it
            # leaks the request's slot (ollama#17131).
            sent = body if cancel_s is None else body | {"stream": False}
            clients.append(Client(agent, path, sent, start_s, turns, cancel_s))
            start_s += 0.03
        start_s += draw.uniform(0.1, 1.2)
    return clients


class Run:
    def __init__(self, port: int) -> None:
        self.port = port
        self.progress = asyncio.Event()
        self.outcomes: dict[str, str] = {}
        self.stalls = self.served = self.cancelled = 0

    async def unload_models(self) -> None:
        for model in MODELS:
            await chat.send(0, self.port, {"model": model, "keep_alive": 0},
                            path="/api/generate", timeout=60)

    async def run_client(self, number: int, client: Client) -> None:
        await asyncio.sleep(client.start_s)
        for turn in range(client.turns):
            entry, _ = await chat.send(
                number, self.port, client.body, path=client.path,
                agent=client.agent, timeout=client.cancel_s or TIMEOUT_S)
            self.progress.set()
            self.served += entry.served
            if client.cancel_s is None:
                self.outcomes[f"{number}.{turn}"] = (
                    f"{entry.outcome} {entry.status}")
            else:
                self.cancelled += not entry.served

    async def count_stalls(self, stall_s: float) -> None:
        while self.stalls < STALLS_MAX:
            self.progress.clear()
            try:
                await asyncio.wait_for(self.progress.wait(), stall_s)
            except TimeoutError:
                self.stalls += 1
                await self.unload_models()


async def run_workload(seed: int, port: int, stall_s: float) -> dict[str, Any]:
    run = Run(port)
    start = time.monotonic()
    watcher = asyncio.create_task(run.count_stalls(stall_s))
    await asyncio.gather(*(run.run_client(number, client) for number, client
                           in enumerate(draw_clients(seed))))
    watcher.cancel()
    seconds = round(time.monotonic() - start, 1)
    # A cancelled load can leave a stall behind for the next workload.
    if not os.environ.get("MIXED_CONTINUES"):
        await run.unload_models()
    return {"seed": seed, "seconds": seconds, "stalls": run.stalls,
            "served": run.served, "cancelled": run.cancelled,
            "outcomes": run.outcomes}


def compare(direct: dict[str, Any], ours: dict[str, Any]) -> bool:
    """Require every direct success, and allow no stall at all."""
    lost = {name: outcome for name, outcome in ours["outcomes"].items()
            if direct["outcomes"][name] == "answered 200" != outcome}
    print(f"seed {ours['seed']}: {ours['served']} served, {ours['stalls']} "
          f"stalls, {ours['seconds']} s (directly {direct['served']}, "
          f"{direct['stalls']}, {direct['seconds']} s)")
    if not lost and ours["stalls"] == 0 and direct["served"] > 0:
        return True
    print(f"lost requests: {lost}")
    for number, client in enumerate(draw_clients(ours["seed"])):
        print(number, client)
    return False


def main() -> int:
    match sys.argv[1:]:
        case ["run", seed, port, stall_s]:
            print(json.dumps(asyncio.run(
                run_workload(int(seed), int(port), float(stall_s)))))
            return 0
        case ["compare", direct, ours]:
            return 0 if compare(json.loads(Path(direct).read_text()),
                                json.loads(Path(ours).read_text())) else 1
    sys.exit(__doc__)


if __name__ == "__main__":
    sys.exit(main())
