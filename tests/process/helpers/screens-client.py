"""Send requests, and compare the console's screens with their ledger.

usage: screens-client.py BIN WORK OLLAMA_URL ROUTER ROUTER

n1 has an Ollama with tiny and large, and n2 a llama-server with coder.  The
screens lag behind the clients, so each comparison is repeated until it holds.
"""
import asyncio
import json
import math
import os
import re
import statistics
import subprocess
import sys
import time
import urllib.request

import chat

BIN, WORK, OLLAMA, *ROUTERS = sys.argv[1:]
NODES = {"tiny": "n1", "coder": "n2"}
BACKENDS = {"tiny": "ollama", "coder": "llama"}
TOKENS = {"tiny": 20, "coder": 12}
SLOTS = {"tiny": 1, "large": 1, "coder": 2}
WINDOW_S, LAG_S, PATIENCE_S = 10, 4, 40
UNITS = {"": 1, "%": 1, "k": 1e3, "M": 2**20, "us": 1e-3, "ms": 1, "s": 1e3,
         "m": 6e4}
ledger = {model: [] for model in NODES}


def run(program, node, *arguments):
    return subprocess.run(
        [f"{BIN}/{program}", "-d", f"{WORK}/{node}/run", *arguments],
        env=dict(os.environ, COLUMNS="200", LINES="70"), check=True,
        stdout=subprocess.PIPE, text=True).stdout


class Screen:
    def __init__(self, name, node="n1"):
        self.text = run("drover", node, "--once", "--glyphs", "ascii", "-s",
                        name)

    def find(self, pattern):
        found = re.search(pattern, self.text, re.M)
        assert found, f"{pattern} is not in\n{self.text}"
        return found[found.lastindex or 0]

    def cells(self, row, heading):
        """Return the words under a heading, in the rows that match."""
        words, column = [], None
        for line in self.text.splitlines()[3:]:
            if found := re.search(rf" {re.escape(heading)}(?= |$)", line):
                column = found.start() + 1, found.end()
            elif column and re.match(rf"[ |]*{row} ", line):
                words += [word[0] for word in re.finditer(r"\S+", line)
                          if word.start() < column[1] and
                          word.end() > column[0]][-1:]
        assert words, f"{row} has no {heading} in\n{self.text}"
        return words

    def check(self, what, shown, low, high=None):
        """Require a figure to lie in a range, apart from its rounding."""
        high = low if high is None else high
        found = re.fullmatch(r"~?(\d+(?:\.(\d+))?)(\D*)", shown)
        assert found and found[3] in UNITS, f"{what} is {shown}\n{self.text}"
        unit = UNITS[found[3]]
        slack = unit * 0.5 / 10**len(found[2] or "") * (shown != "0")
        assert low - slack <= float(found[1]) * unit <= high + slack, \
            f"{what} is {shown}, not {low:g} to {high:g}\n{self.text}"

    def expect(self, row, heading, *bounds):
        self.check(f"{heading} of {row}", self.cells(row, heading)[0], *bounds)

    def expect_text(self, pattern, *bounds):
        self.check(pattern, self.find(pattern), *bounds)


def entries(*models):
    return [entry for model in models or NODES for entry in ledger[model]]


def rate(measure, *models):
    """Return the range of a rate over the windows that a screen may show."""
    now_s = time.monotonic()
    rates = [sum(measure(entry) for entry in entries(*models)
                 if 0 <= now_s - lag / 4 - entry.end_us / 1e6 < WINDOW_S) /
             WINDOW_S for lag in range(4 * LAG_S)]
    return 0.9 * min(rates), 1.1 * max(rates)


def request_rate(*models):
    return rate(lambda entry: 1, *models)


def token_rate(*models):
    return rate(lambda entry: entry.tokens, *models)


def first_ms(entry):
    return (entry.first_us - entry.start_us) / 1000


def token_ms(entry):
    return (entry.end_us - entry.first_us) / 1000 / (entry.tokens - 1)


def spread(measure, *models):
    values = list(map(measure, entries(*models)))
    return 0.8 * min(values), 1.1 * max(values)


def is_light():
    """Return true if the tables may omit a slow machine's rates."""
    return request_rate()[0] < 0.5


def check_rates():
    overview, models, nodes = map(Screen, ("overview", "models", "nodes"))
    for screen in overview, Screen("overview", "n2"):
        screen.expect_text(r"Requests (\S+) req/s", *request_rate())
        screen.expect_text(r"Throughput (\S+) tok/s", *token_rate())
        screen.expect_text(r"^traffic (\S+) req/s", *request_rate())
        screen.expect_text(r"req/s +(\S+) tok/s", *token_rate())
        screen.expect_text(r"errors (\S+)", 0)
        screen.expect_text(r"queued (\d+)", 0)
    if is_light():
        print("NOT RUN: the traffic is too light for the tables' rates")
        return
    for model, node in NODES.items():
        detail, machine = Screen(f"model {model}"), Screen(f"node {node}")
        for screen, row in ((overview, model), (models, model), (nodes, node),
                            (machine, BACKENDS[model])):
            screen.expect(row, "REQ/S", *request_rate(model))
        models.expect(model, "OUTPUT/S", *token_rate(model))
        nodes.expect(node, "OUTPUT/S", *token_rate(model))
        machine.expect(BACKENDS[model], "TOK/S", *token_rate(model))
        detail.expect_text(r"(\S+) tok/s in total", *token_rate(model))


def check_latencies():
    """Only coder is slow enough for the clients' own delays not to matter."""
    overview, models, detail, requests = map(
        Screen, ("overview", "models", "model coder", "requests"))
    firsts, steps = spread(first_ms, "coder"), spread(token_ms, "coder")
    # The server's timing leaves out the first token, but counts it.
    speeds = 1000 / steps[1], 1100 / steps[0]
    overview.expect_text(r"First token p95 (\S+)", firsts[0],
                         spread(first_ms)[1])
    if is_light():
        print("NOT RUN: the traffic is too light for the column P95")
    else:
        overview.expect("coder", "P95", *firsts)
    for screen, row in (models, "coder"), (detail, "n2/llama"):
        screen.expect(row, "FIRST", *firsts)
        screen.expect(row, "PER TOKEN", *steps)
    for screen in overview, models:
        screen.expect("coder", "TOK/S", *speeds)
    for heading, bounds in (("FIRST", firsts), ("TOK/S", speeds),
                            ("OUTPUT", [TOKENS["coder"]])):
        for shown in requests.cells(r". done .* coder", heading):
            requests.check(heading, shown, *bounds)


def check_totals():
    usage, report, models = map(Screen, ("usage", "report", "models"))
    usage.expect("127.0.0.1", "REQUESTS", len(entries()))
    assert "FAILED" not in usage.text, usage.text
    usage.expect("127.0.0.1", "TOKENS OUT", sum(e.tokens for e in entries()))
    mean_ms = 1000 * statistics.mean(entry.latency for entry in entries())
    usage.expect("127.0.0.1", "MEAN TIME", 0.8 * mean_ms, mean_ms + 1)
    for model, node in NODES.items():
        detail, count = Screen(f"model {model}"), len(ledger[model])
        detail.expect(f"{node}/{BACKENDS[model]}", "SENT", count)
        detail.expect("n1", "REQUESTS", math.ceil(count / 2))
        detail.expect("n2", "REQUESTS", count // 2)
        report.expect(model, "requests", count)
        report.expect(model, "served", 100)
        report.expect(model, "of all", 100 * count / len(entries()))
        # Light traffic is shown as a count instead of rates.
        models.expect(model, "REQUESTS", count)
        for heading in "WAIT", "REFUSED", "FAILED":
            models.expect(model, heading, 0)
        idle_ms = 1000 * time.monotonic() - ledger[model][-1].end_us / 1000
        models.expect(model, "USED", idle_ms - 1000 * LAG_S, idle_ms + 1000)
        assert models.cells(model, "BUSY")[0] == f"0/{SLOTS[model]}"


def check_loaded():
    with urllib.request.urlopen(f"{OLLAMA}/api/ps") as response:
        loaded, = json.load(response)["models"]
    models = Screen("models")
    models.expect("tiny", "SIZE", loaded["size"])
    models.expect("tiny", "CTX", loaded["context_length"] * 1000 / 1024)
    # The Models screen omits this column on a machine without a GPU.
    Screen("overview").expect("tiny", "ON GPU",
                              100 * loaded["size_vram"] / loaded["size"])
    left_ms = 3e5 + ledger["tiny"][-1].end_us / 1000 - 1000 * time.monotonic()
    models.expect("tiny", "UNLOAD", left_ms - 3e4, left_ms)


def read_graph(metric):
    graph = json.loads(run("drovergraph", "n1", "-j", "-s", "8m", "--step", "1",
                           metric))
    return [value[1] or 0 for value in graph["curves"][0]["values"]]


def count_busiest(model, seconds):
    """Return the most requests that overlap a period of this length."""
    return max(sum(other.end_us >= entry.end_us and
                   other.start_us <= entry.end_us + seconds * 1e6
                   for other in ledger[model]) for entry in ledger[model])


def check_graphs():
    for model, node in NODES.items():
        # A model's graph has single seconds, and the others have averages.
        average = count_busiest(model, WINDOW_S + LAG_S) / WINDOW_S
        peaks = {model: count_busiest(model, 2), node: average,
                 f"{node}/{BACKENDS[model]}": average}
        for metric, sizes in (("requests", [1] * len(ledger[model])), (
                "tokens", [entry.tokens for entry in ledger[model]])):
            for subject, peak in peaks.items():
                values = read_graph(f"{subject}:{metric}")
                shown, total = sum(values), sum(sizes)
                assert abs(shown - total) <= 0.05 * total, \
                    f"{subject}:{metric} adds up to {shown:g}, not {total}"
                assert max(values) <= 1.1 * peak * max(sizes), \
                    f"{subject}:{metric} has a peak of {max(values):g}"


def check_burst(model, count):
    running, waiting = SLOTS[model], count - SLOTS[model]
    for node in NODES.values():
        models, requests = Screen("models", node), Screen("requests", node)
        models.expect_text(r"queued (\d+)", waiting)
        models.expect(model, "WAIT", waiting)
        Screen("overview", node).expect(model, "QUEUE", waiting)
        assert models.cells(model, "BUSY")[0] == f"{running}/{running}"
        for state, expected in (("(running|reading|writing)", running),
                                ("waiting", waiting)):
            assert len(requests.cells(rf". {state} .* {model}", "AGE")) == \
                expected, f"{expected} should be {state}\n{requests.text}"
    assert waiting in read_graph(f"{model}:waiting"), "the graph has no queue"


async def verify(check, *arguments):
    deadline = time.monotonic() + PATIENCE_S
    while True:
        try:
            await asyncio.to_thread(check, *arguments)
            return print(check.__name__, "holds")
        except AssertionError:
            if time.monotonic() > deadline:
                raise
        await asyncio.sleep(0.5)


async def send(number, model, tokens):
    port = int(ROUTERS[number % 2].rpartition(":")[2])
    entry, _ = await chat.send(number, port, {
        "model": model, "prompt": "hi", "stream": True, "max_tokens": tokens,
        "ignore_eos": True, "stream_options": {"include_usage": True}},
        path="/v1/completions", timeout=300)
    return entry


async def send_round(pause_s):
    async def record(model):
        entry = await send(len(ledger[model]), model, TOKENS[model])
        assert entry.served, entry
        ledger[model].append(entry)

    await asyncio.gather(*map(record, NODES), asyncio.sleep(pause_s))


async def main():
    # The rates cover a shorter time until a node has run for a whole window.
    await asyncio.sleep(WINDOW_S)
    # After these pauses, a server is polled only rarely.
    for pause_s in 13, 13, 2, 2, 2, 2, 2, 2:
        await send_round(pause_s)
    checks = asyncio.gather(verify(check_rates), verify(check_latencies))
    while not checks.done():
        await send_round(2)
    await checks
    for check in check_totals, check_loaded, check_graphs:
        await verify(check)
    for model in "coder", "large":
        burst = [asyncio.create_task(send(i, model, 3000)) for i in range(7)]
        await verify(check_burst, model, len(burst))
        for task in burst:
            task.cancel()


asyncio.run(main())
