#!/usr/bin/env python3
"""soak-clients.py SECONDS ROUTER OLLAMA LLAMA MARK: the load of healing-soak.

ROUTER, OLLAMA and LLAMA are ports.

Sends a seeded mix of short, long and cancelled requests, through the router
and past it, with bursts of CPU load.  Meanwhile it watches the processes whose
environment contains MARK, without drover's help.  It fails if one of them
exits just after it was computing, or if a response breaks off mid-stream.
"""

import asyncio
import collections
import os
import random
import subprocess
import sys
import threading
import time
from pathlib import Path

import chat

# A process that used this much CPU time in its last seconds was working.
WINDOW_S, WORKING_S = 12, 0.6
TOOLS = [{"type": "function", "function": {"name": "f", "parameters": {
    "type": "object", "properties": {}}}}]
# Outcomes that a server which is killed or faulty can cause.
BROKEN = ("broken", "cut", "lost", "unreached", "less", "wrong")

seconds, router, ollama, llama, mark = sys.argv[1:]
deadline = time.monotonic() + int(seconds)
outcomes = collections.Counter()
problems = []


def log(text):
    print(time.strftime("%T"), text, flush=True)


def server_cpu():
    """Return the CPU seconds and the command of each marked process."""
    found = {}
    for path in Path("/proc").glob("[0-9]*"):
        try:
            stat = (path / "stat").read_text()
            if ("(ollama)" in stat or "(llama-server)" in stat) and \
                    mark.encode() in (path / "environ").read_bytes():
                ticks = stat.rpartition(")")[2].split()[11:13]
                found[path.name] = (
                    sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK"),
                    (path / "cmdline").read_text().split("\0")[1])
        except (OSError, IndexError):
            continue
    return found


def watch_servers():
    history = collections.deque(maxlen=WINDOW_S)
    while True:
        now = server_cpu()
        for pid in history[-1].keys() - now.keys() if history else ():
            used = [sample[pid][0] for sample in history if pid in sample]
            text = (f"process {pid} ({history[-1][pid][1]}) exited after "
                    f"{used[-1] - used[0]:.1f} CPU seconds in {len(used)} s")
            log(text)
            if len(used) == WINDOW_S and used[-1] - used[0] >= WORKING_S:
                problems.append(text)
        history.append(now)
        time.sleep(1)


def send(kind, port, path, body, timeout=900, leave_after=None):
    entry, _ = asyncio.run(chat.send(
        outcomes.total(), int(port), body, path=path, timeout=timeout,
        leave_after=leave_after))
    took = (entry.end_us - entry.start_us) / 1e6
    outcomes[kind, entry.outcome] += 1
    log(f"{kind} {body['model']}: {entry.outcome} with status {entry.status} "
        f"after {took:.1f} s")
    return took


def send_one(rng):
    model, direct = rng.choice([("large", ollama), ("other", llama)])
    kind = rng.choice(["short", "short", "embedding", "cancelled", "cancelled",
                       "impatient", "long stream", "long non-streaming",
                       "long prompt", "tools", "direct"])
    if kind == "embedding":
        return send(kind, router, "/api/embed",
                    {"model": "vectors", "input": "a b c"})
    words = 250 if kind == "long prompt" else 5
    body = {"model": model,
            "max_tokens": 4 if kind in ("short", "long prompt") else 300,
            "stream": kind not in ("impatient", "long non-streaming"),
            "messages": [{"role": "user", "content": " ".join(
                rng.choices("abcdefgh", k=words))}]}
    if kind == "tools":
        body["tools"] = TOOLS
    if kind == "direct":
        body["stream"] = rng.random() < 0.5
    return send(kind, direct if kind == "direct" else router,
                "/v1/chat/completions", body,
                timeout=4 if kind == "impatient" else 900,
                leave_after=3 if kind == "cancelled" else None)


def main():
    rng = random.Random(1)
    # Pausing for a multiple of the working time limits the load on the
    # machine.
    rest = float(os.environ.get("DROVER_SOAK_REST", "0.2"))
    threading.Thread(target=watch_servers, daemon=True).start()
    while time.monotonic() < deadline:
        burners = [subprocess.Popen(["timeout", "20", "sh", "-c",
                                     "while :; do :; done"])
                   for _ in range(4 if rng.random() < 0.04 else 0)]
        outcomes["CPU burst", "started"] += bool(burners)
        took = send_one(rng)
        for burner in burners:
            burner.wait()
        time.sleep(max(0, min(took * rest, 60, deadline - time.monotonic())))
    for (kind, outcome), count in sorted(outcomes.items()):
        print(f"{kind}: {count} {outcome}")
        if outcome in BROKEN:
            problems.append(f"{count} responses of kind {kind} broke off")
    sys.exit("\n".join(f"FAIL: {text}" for text in problems) or 0)


main()
