"""Send seeded, mixed requests to a server, and print what each client saw.

    capture_clients.py SEED PORT FIRST COUNT ollama|openai MODEL...

Each line is a JSON object.  A request names an address of its own in
X-Forwarded-For, which is its "key" in drover's list of requests.  The requests
are numbered from FIRST.  An Ollama also needs the embedding model vectors.
"""
import http.client
import json
import random
import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

CLIENTS = 3
STALL_S = 20
KINDS = {"stream": 36, "whole": 20, "events": 15, "leave early": 8,
         "leave stream": 5, "invalid": 3}
OLLAMA_KINDS = {"embed": 10, "missing": 3}
TOKENS = re.compile(rb'"(?:eval_count|completion_tokens)": ?(\d+)')


class Request(NamedTuple):
    key: str
    kind: str
    path: str
    body: dict[str, Any]
    leave_s: float | None


def draw_request(draw: random.Random, number: int, is_ollama: bool,
                 models: list[str]) -> Request:
    kinds = KINDS | OLLAMA_KINDS if is_ollama else KINDS
    kind = draw.choices(list(kinds), list(kinds.values()))[0]
    limit = 1500 if kind.startswith("leave") else draw.randint(3, 12)
    text = "quinceharbour " + "".join(draw.choices("abcdefgh", k=20))
    path = "/api/chat" if is_ollama and kind != "events" \
        else "/v1/chat/completions"
    # Ollama ends a response that repeats a token, so the sampling is random.
    body: dict[str, Any] = {
        "messages": [{"role": "user", "content": text}],
        "model": "absent" if kind == "missing" else draw.choice(models),
        "stream": kind in ("stream", "events", "leave stream"),
        "max_tokens": limit, "temperature": 2,
        "options": {"num_predict": limit, "temperature": 2}}
    if kind == "events":
        body["stream_options"] = {"include_usage": True}
    elif kind == "invalid":
        body["messages"] = 7
    elif kind == "embed":
        path, body = "/api/embed", {"input": text, "model": "vectors"}
    return Request(f"10.0.{number // 256}.{number % 256}", kind, path, body,
                   draw.uniform(0.001, 0.03) if kind == "leave early" else None)


def judge(status: int, text: bytes) -> str:
    if status != 200:
        return "refused" if status < 500 else "failed"
    return "failed" if b'{"error":' in text else "done"


def send(port: int, request: Request) -> dict[str, Any]:
    server = http.client.HTTPConnection("127.0.0.1", port, timeout=STALL_S)
    state, text = "cancelled", b""
    started = time.monotonic()
    try:
        server.request("POST", request.path, json.dumps(request.body),
                       {"X-Forwarded-For": request.key,
                        "Content-Type": "application/json"})
        server.sock.settimeout(request.leave_s or STALL_S)
        response = server.getresponse()
        if request.kind == "leave stream" and response.status == 200:
            response.readline()
        else:
            text = response.read()
            state = judge(response.status, text)
        response.close()
    except TimeoutError:
        pass
    finally:
        server.close()
    counts = TOKENS.findall(text)
    return {"key": request.key, "kind": request.kind, "state": state,
            "model": request.body["model"],
            "tokens": int(counts[-1]) if counts else None,
            "stalled": time.monotonic() - started >= STALL_S}


def send_and_recover(port: int, request: Request,
                     models: list[str]) -> dict[str, Any]:
    """A cut stream can leak its slot and hang Ollama (ollama#17131)."""
    line = send(port, request)
    if line["stalled"] and request.path.startswith("/api/"):
        for model in models:
            send(port, Request("10.1.0.0", "unload", "/api/generate",
                               {"model": model, "keep_alive": 0}, 1))
    return line


def main() -> None:
    seed, port, first, count = map(int, sys.argv[1:5])
    draw = random.Random(seed + first)
    requests = [draw_request(draw, number, sys.argv[5] == "ollama",
                             sys.argv[6:])
                for number in range(first, first + count)]
    with ThreadPoolExecutor(CLIENTS) as pool:
        for line in pool.map(
                lambda one: send_and_recover(port, one, sys.argv[6:]),
                requests):
            print(json.dumps(line), flush=True)


if __name__ == "__main__":
    main()
