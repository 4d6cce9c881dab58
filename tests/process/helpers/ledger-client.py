"""ledger-client.py LEDGER STOP_FILE SEED

Send about one request per second to the local router, for mock-backend, until
STOP_FILE exists.  Append each request to LEDGER.
"""
import asyncio
import os
import random
import sys

import chat
import ledger

ROUTER_PORT = 11435
TOKEN_MS = 50


async def send(path: str, number: int, tokens: int) -> None:
    prompt = f"load {number} {tokens} {TOKEN_MS}"
    entry, _ = await chat.send(number, ROUTER_PORT, {
        "model": "mock:latest", "stream": True,
        "messages": [{"role": "user", "content": prompt}]}, timeout=400)
    ledger.append(path, entry)


async def main(path: str, stop: str, seed: str) -> None:
    draw = random.Random(seed)
    async with asyncio.TaskGroup() as requests:
        while not os.path.exists(stop):
            requests.create_task(
                send(path, draw.getrandbits(48), draw.randint(8, 24)))
            await asyncio.sleep(draw.uniform(0.2, 1.8))


asyncio.run(main(*sys.argv[1:]))
