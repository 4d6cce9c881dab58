"""Send seeded requests, of which many are cancelled, directly to an Ollama.

    cancelling.py SEED PORT COUNT

The server has the chat models tiny and second and the embedding model vectors,
and loads only two at a time.  The output is a JSON object with the number of
requests for each result that the clients saw.
"""
import http.client
import json
import random
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple
from urllib.request import urlopen

CLIENTS = 3
STALL_S = 15
MODELS = ["tiny", "second", "vectors"]
KINDS = {"stream": 380, "whole": 250, "embed": 200, "leave early": 70,
         "leave whole": 35, "leave stream": 35, "swap": 12, "unload": 9,
         "leave load": 9}


class Request(NamedTuple):
    path: str
    body: dict[str, Any]
    leave_s: float | None = None
    leaves_stream: bool = False


def survives_cut_streams(port: int) -> bool:
    """Cut streams hang Ollama 0.24 so often that a run would take too long."""
    with urlopen(f"http://127.0.0.1:{port}/api/version") as response:
        version = json.load(response)["version"].split(".")
    return (int(version[0]), int(version[1])) >= (0, 33)


def draw_request(draw: random.Random, cuts_streams: bool) -> Request:
    kind = draw.choices(list(KINDS), list(KINDS.values()))[0]
    size = 3000 if kind == "leave early" else 20
    prompt = "".join(draw.choices("abcdefgh", k=size))
    if kind == "embed":
        return Request("/api/embed", {"model": "vectors", "input": prompt})
    # Ollama ends a response that repeats a token, so the sampling is random.
    options = {"temperature": 2,
               "num_predict": 400 if kind.startswith("leave") else 12}
    body = {"model": "second" if kind == "swap" else "tiny", "raw": True,
            "prompt": prompt, "stream": "whole" not in kind, "options": options}
    if kind == "unload":
        body["keep_alive"] = 0
    elif kind == "leave load":
        body["model"] = "second"
    if kind.startswith("leave") and not cuts_streams:
        body["stream"] = False
    elif kind == "leave stream":
        return Request("/api/generate", body, leaves_stream=True)
    leave_s = draw.uniform(0.01, 0.15) if kind.startswith("leave") else None
    return Request("/api/generate", body, leave_s)


def send(port: int, request: Request) -> str:
    server = http.client.HTTPConnection("127.0.0.1", port,
                                        timeout=request.leave_s or STALL_S)
    try:
        server.request("POST", request.path, json.dumps(request.body))
        response = server.getresponse()
        if response.status != 200:
            return "rejected" if response.status < 500 else "failed"
        if request.leaves_stream or request.leave_s:
            response.close()
            return "cancelled"
        last = json.loads(response.read().splitlines()[-1])
        return "served" if last.get("done") or "embeddings" in last \
            else "failed"
    except TimeoutError:
        return "cancelled" if request.leave_s else "stalled"
    finally:
        server.close()


def send_and_recover(port: int, request: Request) -> str:
    """A cut stream can leak its slot and hang Ollama (ollama#17131)."""
    result = send(port, request)
    if result == "stalled":
        for model in MODELS:
            send(port, Request("/api/generate",
                               {"model": model, "keep_alive": 0}, leave_s=1))
    return result


def main() -> None:
    seed, port, count = map(int, sys.argv[1:])
    draw = random.Random(seed)
    cuts_streams = survives_cut_streams(port)
    requests = [draw_request(draw, cuts_streams) for _ in range(count)]
    results = Counter(served=0, cancelled=0, stalled=0, rejected=0, failed=0)
    with ThreadPoolExecutor(CLIENTS) as pool:
        results.update(pool.map(lambda one: send_and_recover(port, one),
                                requests))
    print(json.dumps(results))


if __name__ == "__main__":
    main()
