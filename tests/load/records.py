"""Send mixed requests to an Ollama, and judge drover's records of them.

    records.py send SEED PORT CLIENTS FIRST COUNT
    records.py judge log|capture CLIENTS LEDGER ROWS USAGE

The server has the MODELS, which agent_model.py has made, and loads two at a
time.  "send" prints the ledger, as JSON lines.  A request names an address of
its own in X-Forwarded-For, which is its "key" in drover's list of requests.
ROWS has the lines of that list, and USAGE is the usage report by model.
"judge" prints its figures and every error, and fails if there is one.
"""
import http.client
import json
import random
import re
import sys
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Iterator, NamedTuple

from capture_clients import judge as judge_response

MODELS = ["first", "second", "third"]
UNKNOWN = "(unknown)"
KINDS = {"stream": 45, "whole": 25, "tool": 20, "invalid": 2, "missing": 2}
# A client cannot count the work for a request that it leaves.  It leaves only
# those for one model, so that the totals of the others are known exactly.
LEFT_MODEL = "first"
LEAVING_KINDS = {"leave early": 15, "leave stream": 15}
ENDLESS_TOKENS = 3000
# The chance that the next request is for the other loaded model, or the third.
SWITCH, SWAP = 0.4, 0.06
TOOL = {"type": "function", "function": {"name": "bash", "parameters": {
    "type": "object", "properties": {"command": {"type": "string"}}}}}
FIGURES = {"tokens": "eval_count", "prompt_tokens": "prompt_eval_count"}
TOTALS = {"tokens": "output_tokens", "prompt_tokens": "prompt_tokens"}
STALL_S = 120
# The test sends requests for an absent model until drover lists one.
PROBE_KEY = "127.0.0.1"

Line = dict[str, Any]


class Request(NamedTuple):
    key: str
    kind: str
    body: dict[str, Any]
    leave_s: float | None


def draw_request(draw: random.Random, number: int, model: str) -> Request:
    kinds = KINDS | LEAVING_KINDS if model == LEFT_MODEL else KINDS
    kind = draw.choices(list(kinds), list(kinds.values()))[0]
    text = "".join(draw.choices("abcdefgh ", k=draw.randint(10, 80)))
    body: dict[str, Any] = {
        "model": "absent" if kind == "missing" else model,
        "messages": [{"role": "user", "content": "RAMBLE!! " + text}],
        "stream": kind.endswith("stream") or (
            kind != "whole" and draw.random() < 0.5),
        "options": {"num_predict": ENDLESS_TOKENS if kind in LEAVING_KINDS
                    else draw.randint(8, 40)}}
    if kind == "tool":
        body |= {"messages": [{"role": "user", "content": text}],
                 "tools": [TOOL]}
    elif kind == "invalid":
        body["messages"] = 7
    elif kind == "leave early":
        body["stream"] = False
    return Request(f"10.0.{number // 256}.{number % 256}", kind, body,
                   draw.uniform(0.01, 0.2) if kind == "leave early" else None)


def draw_requests(seed: int, first: int, count: int) -> Iterator[Request]:
    draw, models = random.Random(seed + first), MODELS[:]
    for number in range(first, first + count):
        # Even a short run has a swap.
        if draw.random() < SWAP or number == first + count // 2:
            models.reverse()
        elif draw.random() < SWITCH:
            models[:2] = models[1::-1]
        yield draw_request(draw, number, models[0])


def send(port: int, request: Request) -> Line:
    server = http.client.HTTPConnection("127.0.0.1", port, timeout=STALL_S)
    state, text = "cancelled", b""
    try:
        server.request("POST", "/api/chat", json.dumps(request.body),
                       {"X-Forwarded-For": request.key,
                        "Content-Type": "application/json"})
        server.sock.settimeout(request.leave_s or STALL_S)
        with server.getresponse() as response:
            if request.kind == "leave stream" and response.status == 200:
                response.readline()
            else:
                text = response.read()
                state = judge_response(response.status, text)
    except TimeoutError:
        if request.leave_s is None:
            raise
    finally:
        server.close()
    line = {"key": request.key, "kind": request.kind, "state": state,
            "model": request.body["model"], "calls": b'"tool_calls"' in text}
    for figure, field in FIGURES.items():
        if found := re.search(rb'"%b":(\d+)' % field.encode(), text):
            line[figure] = int(found[1])
    return line


def get_model(row: Line) -> str:
    return row["model"].removesuffix(":latest")


def is_exact(row: Line, figure: str) -> bool:
    return row.get(figure) is not None and row["estimated"] != "yes"


def check_row(sent: Line, row: Line) -> Iterator[str]:
    if get_model(row) not in (sent["model"], UNKNOWN):
        yield "model"
    if row["state"] not in (sent["state"], "unknown"):
        yield "result"
    for figure in FIGURES:
        if is_exact(row, figure) and row[figure] != sent.get(
                figure, row[figure] if sent["state"] == "cancelled" else 0):
            yield figure


def check_totals(ledger: list[Line], done: list[Line], usage: dict[str, Line],
                 figure: str) -> Iterator[str]:
    """Ollama loses the last lines of a runner that it evicts at once, so only
    the requests that drover lists as done must be in a total."""
    def count(model: str) -> int:
        return usage.get(model, {}).get(TOTALS[figure], 0)

    least, most = Counter[str](), Counter[str]()
    for sent in ledger:
        most[sent["model"]] += sent.get(figure, ENDLESS_TOKENS * (
            sent["state"] == "cancelled"))
    for sent in done:
        least[sent["model"]] += sent.get(figure, 0)
    for model in usage.keys() - {UNKNOWN}:
        if count(model) > most[model]:
            yield f"{model} has {count(model)} {figure} of {most[model]}"
    missing = {model: least[model] - count(model) for model in MODELS
               if least[model] > count(model)}
    if sum(missing.values()) > count(UNKNOWN):
        yield f"{figure} are missing: {missing}, {count(UNKNOWN)} unknown"


def read_lines(path: str) -> list[Line]:
    with open(path, encoding="utf-8") as file:
        return [json.loads(line) for line in file]


def judge(source: str, clients: int, ledger: list[Line], rows: list[Line],
          report: Line) -> list[str]:
    def percent(condition: Any) -> float:
        return round(100 * sum(condition(*pair) for pair in pairs) /
                     len(ledger), 1)

    listed, errors, pairs = defaultdict(list), [], []
    for row in {row["id"]: row for row in rows}.values():
        listed[row["key"]].append(row)
    for sent in ledger:
        own = listed.pop(sent["key"], [])
        if not own and source == "log" and sent["may_lack_line"]:
            continue
        if len(own) != 1:
            errors.append(f"{len(own)} records of {sent}")
            continue
        pairs.append((sent, own[0]))
        errors += [f"wrong {what} for {sent}: {own[0]}"
                   for what in check_row(sent, own[0])]
    listed.pop(PROBE_KEY, None)
    errors += [f"nobody has sent {own}" for own in listed.values()]
    usage = {get_model(row): row for row in report["usage"]}
    done = [sent for sent, row in pairs if row["state"] == "done"]
    for figure in FIGURES:
        errors += check_totals(ledger, done, usage, figure)
    served = sum(sent.get("tokens", 0) for sent in ledger)
    tokens = {model: row["output_tokens"] for model, row in usage.items()}
    figures = {
        "source": source, "clients": clients, "requests": len(ledger),
        "states": Counter(sent["state"] for sent in ledger),
        "tool_calls": sum(sent["calls"] for sent in ledger),
        "served_tokens": {model: sum(
            sent.get("tokens", 0) for sent in ledger if sent["model"] == model)
            for model in MODELS},
        "counted_tokens": tokens,
        "tokens_with_model": round(
            100 - 100 * tokens.get(UNKNOWN, 0) / sum(tokens.values()), 1),
        "with_model": percent(lambda _, row: get_model(row) != UNKNOWN),
        "with_result": percent(lambda _, row: row["state"] != "unknown"),
        "with_tokens": percent(lambda _, row: is_exact(row, "tokens"))}
    goals = {"tokens_with_model": 95 if clients == 1 else 85}
    # In a short run, a stall of the machine can hide a large share of tasks.
    if len(ledger) < 500 and source != "capture":
        goals = {"tokens_with_model": 70}
    if source == "capture":
        goals |= {"with_model": 99, "with_result": 99}
    errors += [f"{name} is below {goal}%" for name, goal in goals.items()
               if figures[name] < goal]
    if sum(tokens.values()) < 0.85 * served:
        errors.append(f"too few of {served} tokens are counted")
    errors += [f"the server has failed {sent}" for sent in ledger
               if sent["state"] == "failed" or (
                   sent["kind"] == "tool" and not sent["calls"])]
    print(json.dumps(figures))
    return errors


def main() -> None:
    if sys.argv[1] == "send":
        seed, port, clients, first, count = map(int, sys.argv[2:])
        with ThreadPoolExecutor(clients) as pool:
            for line in pool.map(lambda request: send(port, request),
                                 draw_requests(seed, first, count)):
                print(json.dumps(line), flush=True)
        return
    source, clients, ledger, rows, usage = sys.argv[2:]
    with open(usage, encoding="utf-8") as file:
        errors = judge(source, int(clients), read_lines(ledger),
                       read_lines(rows), json.load(file))
    sys.exit("\n".join(errors) or None)


if __name__ == "__main__":
    main()
