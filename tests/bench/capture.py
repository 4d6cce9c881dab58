"""Measure drover-capture; capture.sh starts the servers.

Usage: capture.py SECONDS LISTENER PACED_PID PACED_PORT LLAMA_PORT ROUTER_PORT

The CPU time for streams is compared with that of the paced server, which does
nothing but send them.  The clients of llama-server alternate between rounds
without capture, with it, and with a stopped reader.  A second series without
capture shows the noise.
"""
import http.client
import json
import os
import re
import selectors
import signal
import socket
import statistics
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

import rest

ROUNDS = 15
REQUESTS = 5
TOKENS = 200
BODY = json.dumps({"model": "tiny", "prompt": "on we go", "stream": True,
                   "max_tokens": TOKENS, "ignore_eos": True, "seed": 1})


def compare(name: str, value: float, unit: str, peer: str, base: float) -> None:
    print(json.dumps({"name": f"capture.{name}", "value": round(value, 3),
                      "unit": unit, "peer": peer,
                      "ratio": round(value / base, 3)}))


@contextmanager
def capturing(listener: int, port: int) -> Iterator[list[int]]:
    """Order a reader as the core does, and yield its parent's pid and its."""
    earlier = set(rest.family(listener))
    with socket.socket(socket.AF_UNIX) as core:
        core.connect(os.environ["DROVER_TEST_CAPTURE_SOCKET"])
        core.sendall(b'{"url":"http://127.0.0.1:%d"}\n' % port)
        lines = core.makefile("rb")
        if refusal := json.loads(lines.readline())["refusal"]:
            sys.exit(refusal)
        drain = threading.Thread(target=lines.read)
        drain.start()
        yield [pid for pid in rest.family(listener) if pid not in earlier]
        core.shutdown(socket.SHUT_WR)
        drain.join()


def read_work(pid: int) -> tuple[int, int]:
    threads = rest.work(pid).values()
    return sum(ns for ns, _ in threads), sum(slept for _, slept in threads)


def measure_rest(pids: list[int], seconds: float) -> None:
    time.sleep(1)  # the start is no part of the measurement
    before = read_work(pids[0])[1]
    time.sleep(seconds)  # the measurement period
    rest.line("capture.wakeups_at_rest", read_work(pids[0])[1] - before,
              "count", 0)
    kib = sum(int(re.findall(r"Pss: +(\d+)", rest.read(
        f"/proc/{pid}/smaps_rollup"))[0]) for pid in pids)
    rest.line("capture.memory_at_rest", kib / 1024, "MiB", 8)


def measure_streams(pids: list[int], port: int, streams: int,
                    seconds: float) -> None:
    with selectors.DefaultSelector() as selector:
        clients = [socket.create_connection(("127.0.0.1", port))
                   for _ in range(streams)]
        for client in clients:
            client.sendall(b"POST /api/chat HTTP/1.1\r\nHost: a\r\n"
                           b"Content-Length: %d\r\n\r\n%s"
                           % (len(BODY), BODY.encode()))
            selector.register(client, selectors.EVENT_READ, client)
        before = [read_work(pid)[0] for pid in pids]
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for key, _ in selector.select():
                key.data.recv(65536)
        reader, server = [(read_work(pid)[0] - ns) / 1e7 / seconds
                          for pid, ns in zip(pids, before)]
        for client in clients:
            client.close()
    compare(f"cpu_at_{100 * streams}_tokens", reader, "percent",
            "paced server", server)


def time_request(port: int) -> tuple[float, float]:
    """Return the time to the first token in ms, and the tokens per second."""
    server = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    start = time.monotonic()
    server.request("POST", "/v1/completions", BODY,
                   {"Content-Type": "application/json"})
    response = server.getresponse()
    response.readline()
    first = time.monotonic()
    if b"[DONE]" not in response.read():
        sys.exit("a response is incomplete")
    server.close()
    return 1000 * (first - start), TOKENS / (time.monotonic() - start)


def measure_clients(listener: int, port: int, name: str, target: int) -> None:
    samples: dict[str, list[tuple[float, float]]] = {}

    def run(arm: str) -> None:
        samples.setdefault(arm, []).extend(
            time_request(target) for _ in range(REQUESTS))

    for _ in range(ROUNDS):
        run("off")
        with capturing(listener, port) as pids:
            run("on")
            os.kill(pids[-1], signal.SIGSTOP)
            run("stopped")
            os.kill(pids[-1], signal.SIGCONT)
        run("noise")
    for index, (figure, unit) in enumerate([("first_token", "ms"),
                                            ("speed", "tokens/s")]):
        medians = {arm: statistics.median(one[index] for one in series)
                   for arm, series in samples.items()}
        for arm in "on", "stopped", "noise":
            compare(f"{name}.{figure}.{arm}", medians[arm], unit, "no capture",
                    medians["off"])


def main() -> None:
    seconds, listener, paced, paced_port, llama, router = map(int, sys.argv[1:])
    with capturing(listener, paced_port) as pids:
        measure_rest(pids, seconds)
        for streams in 10, 100:
            measure_streams([pids[0], paced], paced_port, streams, seconds)
    measure_clients(listener, llama, "direct", llama)
    measure_clients(listener, llama, "routed", router)


main()
