"""Measure each droverd of awake.sh, and print its ratio to the first.

screen: the time from the start or end of a routed or direct stream until the
panel "Running" of a console in tmux shows it.  A miss counts as 6 s.  The
model is slowed down, so the stream lasts until the client leaves.

rest: the CPU time, wake-ups and memory of all of drover's processes, on an
empty machine and then beside idle processes and sockets.  The node exporter is
scraped every 15 s.  With DROVER_PAUSE_S, a direct request starts at that
interval, and the crowd is left out.
"""
import collections
import concurrent.futures
import json
import os
import random
import resource
import socket
import statistics
import subprocess
import sys
import time
import urllib.request

import rest

TRIALS, MISS_S, SETTLE_S, PERIOD_S = 7, 6, 40, 60
PROCESSES, SOCKETS = 1000, 10000
Node = collections.namedtuple("Node", "programs home pid capture port direct")
# Without num_gpu, the unused mock GPU causes a fault, which prevents any rest.
BODY = json.dumps({"model": "tiny", "prompt": "Hello", "options": {
    "num_predict": 3500, "seed": 1, "num_gpu": 0}}).encode()


def report(name, unit, values, exporter=None):
    """The values alternate between the log alone and capture."""
    for i, value in enumerate(values):
        line = {"name": f"awake.{name}.{('log', 'capture')[i % 2]}."
                f"{i // 2 + 1}", "value": round(value, 3), "unit": unit,
                "peer": "build 1", "ratio": round(value / values[i % 2], 3)}
        if exporter:
            line["exporter_ratio"] = round(value / exporter, 3)
        print(json.dumps(line), flush=True)


def tmux(node, *words):
    return subprocess.run(["tmux", "-u", "-S", f"{node.home}/tmux", *words],
                          capture_output=True, text=True, check=True).stdout


def await_panel(node, is_running):
    begun = time.monotonic()
    while time.monotonic() < begun + MISS_S:
        screen = tmux(node, "capture-pane", "-p")
        panel = screen.partition("├ Running")[2].partition("├")[0]
        if panel and ("tiny" in panel) == is_running:
            break
        time.sleep(0.03)
    return time.monotonic() - begun


def time_stream(node, port):
    time.sleep(0.5 + random.random())  # any phase of the timers
    with socket.socket() as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
        client.connect(("127.0.0.1", int(port)))
        client.sendall(b"POST /api/generate HTTP/1.1\r\nHost: localhost\r\n"
                       b"Content-Length: %d\r\n\r\n%s" % (len(BODY), BODY))
        start = await_panel(node, True)
        time.sleep(random.random() / 2)
    return start, await_panel(node, False)


def time_streams(node):
    tmux(node, "new", "-d", "-x", "120", "-y", "30",
         f"LC_ALL=C.UTF-8 {node.programs}/drover -d {node.home}/run")
    try:
        time_stream(node, node.port)  # loads the model
        times = [time_stream(node, node.port) + time_stream(node, node.direct)
                 for _ in range(TRIALS)]
    finally:
        tmux(node, "kill-server")
    return [statistics.median(column) for column in zip(*times)]


def measure_screen(nodes, _):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        columns = zip(*pool.map(time_streams, nodes))
    for name in "routed_start", "routed_end", "direct_start", "direct_end":
        report(name, "s", next(columns))


def list_roots(node):
    """The listener for capture stands in for systemd, and does not count."""
    return [int(node.pid), *map(int, rest.read(
        f"/proc/{node.capture}/task/{node.capture}/children").split())]


def add_work(roots):
    return [sum(column) for column in zip(*(
        work for root in roots for work in rest.work(root).values()))]


def fetch(port, path, body=None):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", body) as got:
        got.read()


def wait(seconds, nodes, exporter):
    begun, pause_s = time.monotonic(), int(os.getenv("DROVER_PAUSE_S", 0))
    for second in range(seconds):
        if second % 15 == 0:
            fetch(exporter[1], "/metrics")
        for node in nodes if pause_s and second % pause_s == 0 else ():
            fetch(node.direct, "/api/generate", BODY.replace(b"3500", b"20"))
        time.sleep(max(0, begun + second + 1 - time.monotonic()))


def measure_period(name, nodes, exporter, settle_s):
    wait(settle_s, nodes, exporter)
    groups = [list_roots(node) for node in nodes] + [[int(exporter[0])]]
    before = list(map(add_work, groups))
    wait(PERIOD_S, nodes, exporter)
    ran, slept = zip(*([(now - then) / PERIOD_S for now, then in
                        zip(add_work(roots), old)]
                       for roots, old in zip(groups, before)))
    held = [sum(rest.memory(*roots).values()) * rest.PAGE / 2**20
            for roots in groups]
    ran = [ns * 86400 / 1e9 for ns in ran]
    report(f"{name}_cpu", "s/day", ran[:-1], ran[-1])
    report(f"{name}_wakeups", "1/s", slept[:-1], slept[-1])
    report(f"{name}_memory", "MiB", held[:-1], held[-1])


def measure_rest(nodes, exporter):
    measure_period("empty", nodes, exporter, SETTLE_S)
    if os.getenv("DROVER_PAUSE_S"):
        return
    resource.setrlimit(resource.RLIMIT_NOFILE, (2 * SOCKETS,) * 2)
    # The end of the PID namespace stops these processes.
    subprocess.run(f"for i in $(seq {PROCESSES}); do sleep 600 & done",
                   shell=True, check=True)
    with socket.create_server(("127.0.0.1", 0)) as server:
        crowd = [(socket.create_connection(server.getsockname()),
                  server.accept()) for _ in range(SOCKETS // 2)]
        measure_period("crowded", nodes, exporter, SETTLE_S // 2)
        crowd.clear()


if __name__ == "__main__":
    {"screen": measure_screen, "rest": measure_rest}[sys.argv[1]](
        [Node(*sys.argv[i:i + 6]) for i in range(4, len(sys.argv), 6)],
        sys.argv[2:4])
