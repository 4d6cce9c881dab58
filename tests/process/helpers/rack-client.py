"""rack-client.py LEDGER STOP_FILE SEED

Send two chats a second to the local router, without retries, until STOP_FILE
exists.  They use both APIs, and most are streams or offer tools.  A response
counts as "wrong" in LEDGER unless it has exactly the text of rack-server.py.
"""
import asyncio
import itertools
import os
import random
import sys

import chat
import ledger

ROUTER_PORT = 11435
TIMEOUT_S = 60
TOOLS = [{"type": "function", "function": {
    "name": "search", "parameters": {"type": "object", "properties": {}}}}]


def draw_chat(draw: random.Random, number: int,
              tokens: int) -> tuple[str, dict]:
    body = {"model": "m", "stream": draw.random() < 0.7,
            "messages": [{"role": "user", "content": f"{number}: count"}]}
    if draw.random() < 0.3:
        body["tools"] = TOOLS
    if draw.random() < 0.5:
        return "/api/chat", body | {"options": {"num_predict": tokens}}
    return "/v1/chat/completions", body | {"max_tokens": tokens}


async def send(ledger_path: str, number: int, tokens: int, path: str,
               body: dict) -> None:
    response = chat.Response()
    entry, text = await chat.send(
        number, ROUTER_PORT, body, path=path, timeout=TIMEOUT_S,
        headers={"X-Request-Id": str(number)}, response=response)
    entry = entry._replace(
        backend=response.headers.get("drover-backend", entry.backend))
    if entry.served and text != "".join(f" w{i}" for i in range(tokens)):
        entry = entry._replace(outcome="wrong")
    if not entry.served:
        print(entry, path, body, repr(text), flush=True)
    ledger.append(ledger_path, entry)


async def main(ledger_path: str, stop: str, seed: str) -> None:
    draw = random.Random(seed)
    async with asyncio.TaskGroup() as requests:
        # The process ID makes the numbers unique among all clients.
        for number in itertools.count(os.getpid() * 10**6):
            if os.path.exists(stop):
                break
            tokens = draw.randint(24, 40)
            requests.create_task(send(ledger_path, number, tokens,
                                      *draw_chat(draw, number, tokens)))
            await asyncio.sleep(draw.uniform(0.1, 0.9))


asyncio.run(main(*sys.argv[1:]))
