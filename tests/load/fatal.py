"""Send a seeded workload with fatal requests to the routers of several nodes.

    fatal.py SEED CRASHES PORT...

The servers are mocks with the model m0, which are restarted when they exit.
The file CRASHES has their logs.  The exit status is 0 if the retry budget held.
"""
import asyncio
import collections
import random
import sys
from pathlib import Path
from typing import Any, NamedTuple

import chat
from mixed import PROGRAMS

# The number of servers that one request may bring down.
BUDGET = 2
ROUNDS = 4
SDK_RETRIES = 2
TIMEOUT_S = 240


class Call(NamedTuple):
    name: str
    port: int
    path: str
    body: dict[str, Any]
    retries: int
    is_fatal: bool


def draw_call(draw: random.Random, name: str, ports: list[int],
              is_fatal: bool) -> Call:
    _, path = draw.choice(PROGRAMS)
    # The mock exits before its response, or after one token of a raw prompt.
    prompt = "exit:m0" if is_fatal else "Hi"
    body: dict[str, Any] = {"model": "m0", "stream": draw.random() < 0.6}
    if path == "/api/generate":
        body |= {"prompt": prompt, "raw": True}
    else:
        body["messages"] = [{"role": "user", "content": prompt}]
    retries = draw.choice([0, SDK_RETRIES]) if is_fatal else SDK_RETRIES
    return Call(name, draw.choice(ports), path, body, retries, is_fatal)


async def run_call(call: Call) -> list[chat.Response]:
    """Repeat a request after status 5xx, as the SDK of OpenAI does."""
    responses = []
    for count in range(call.retries + 1):
        responses.append(response := chat.Response())
        await chat.send(0, call.port, call.body, path=call.path,
                        timeout=TIMEOUT_S, response=response,
                        headers={"X-Request-Id": f"{call.name}-{count}",
                                 "X-Stainless-Retry-Count": str(count)})
        if response.status < 500 or forbids_retry(response):
            break
        await asyncio.sleep(int(response.headers.get("retry-after", 1)))
    return responses


def forbids_retry(response: chat.Response) -> bool:
    return response.headers.get("x-should-retry") == "false"


def judge_call(call: Call, responses: list[chat.Response],
               crashes: list[int]) -> str | None:
    """Return what is wrong with a call, given the crashes of each try."""
    last = responses[-1]
    if max(crashes) > BUDGET:
        return "exceeded the budget"
    if BUDGET in crashes[:-1] or (crashes[-1] == BUDGET and
                                  last.status >= 500 and
                                  not forbids_retry(last)):
        return "was not told to stop retrying"
    if call.is_fatal:
        return None if crashes[0] > 0 and not last.finished else "did no harm"
    # A request can share both crashes of a fatal one.
    if not last.finished and not forbids_retry(last) and last.status != 200:
        return "was not served"
    return None


async def run_workload(seed: int, log: Path, ports: list[int]) -> bool:
    draw, holds = random.Random(seed), True
    for number in range(ROUNDS):
        calls = [draw_call(draw, f"call{seed}-{number}-{i}", ports, i == 0)
                 for i in range(draw.randint(2, 5))]
        results = await asyncio.gather(*map(run_call, calls))
        exits = collections.Counter(
            line.split()[1] for line in log.read_text().splitlines()
            if line.startswith("exit "))
        for call, responses in zip(calls, results):
            crashes = [exits[f"{call.name}-{count}"]
                       for count in range(len(responses))]
            problem = judge_call(call, responses, crashes)
            print(call, [response.status for response in responses], crashes,
                  problem or "ok")
            holds &= problem is None
    return holds


def main() -> int:
    match sys.argv[1:]:
        case [seed, log, *ports] if ports:
            return 0 if asyncio.run(run_workload(
                int(seed), Path(log), list(map(int, ports)))) else 1
    sys.exit(__doc__)


if __name__ == "__main__":
    sys.exit(main())
