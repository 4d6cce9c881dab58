"""Send requests and measure the cost of each droverd, for light-use.sh.

The client reads each response slowly.  Its connection is then as busy as with
a large model, although the tiny model needs almost no CPU time.

The period lasts ten minutes, and so includes one batch of each time series.
The block device counts the writes, including the file system's journal.  The
kernel's figures for processes omit the journal, and count a large folio whole
even if only one of its blocks is written.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import glob
import json
import os
import re
import socket
import sqlite3
import subprocess
import threading
import time
import urllib.request

import rest

OFFSET_S, PERIOD_S, DAY_S = 40, 600, 86400
TOKENS, RESPONSE_S, SCRAPE_S, TIMEOUT_S = 600, 10, 15, 60


def generate(port, tokens, seconds):
    body = json.dumps({"model": "tiny", "prompt": "Hello",
                       "options": {"num_predict": tokens, "seed": 1}}).encode()
    with socket.socket() as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
        client.connect(("127.0.0.1", port))
        client.sendall(b"POST /api/generate HTTP/1.1\r\nHost: localhost\r\n"
                       b"Content-Length: %d\r\n\r\n%s" % (len(body), body))
        end, response = time.monotonic() + seconds, b""
        while not response.endswith(b"\r\n0\r\n\r\n"):
            piece = client.recv(500)
            if not piece:
                raise ConnectionError("Ollama closed the connection")
            response += piece
            if time.monotonic() < end:
                time.sleep(0.1)


def scrape(port):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://127.0.0.1:{port}/metrics") as response:
        response.read()


def repeat(interval_s, function, *arguments):
    def run():
        while True:
            due = time.monotonic() + interval_s
            function(*arguments)
            time.sleep(max(due - time.monotonic(), 0))
    threading.Thread(target=run, daemon=True).start()


def wait_for(what, condition):
    end = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > end:
            raise TimeoutError(f"timed out waiting for {what}")
        time.sleep(0.1)


def count_cpu(pid):
    """Return the CPU time in seconds, including that of exited children."""
    ticks = 0
    for process in rest.family(pid):
        fields = rest.read(f"/proc/{process}/stat").rpartition(")")[2].split()
        ticks += sum(map(int, fields[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


class Node:
    def __init__(self, programs, home, pid, port, log):
        self.programs, self.home, self.log = programs, home, log
        self.pid, self.port = int(pid), int(port)

    def control(self, *words):
        return subprocess.run(
            [f"{self.programs}/droverctl", "-d", f"{self.home}/run", *words],
            check=True, capture_output=True).stdout

    def count_stored(self):
        path = f"file:{self.home}/disk/state/usage.db?mode=ro"
        with contextlib.closing(sqlite3.connect(path, uri=True)) as database:
            return database.execute(
                "SELECT total(requests) FROM usage").fetchone()[0]

    def follows_log(self):
        """Send a request, and return whether any has been counted."""
        generate(self.port, 5, 0)
        return self.count_stored() > 0

    def warm_up(self):
        """Transactions cost more until the database's WAL stops growing."""
        wal, size = f"{self.home}/disk/state/usage.db-wal", None
        wait_for("the first request to be counted", self.follows_log)
        while size != os.stat(wal).st_size:
            size, stored = os.stat(wal).st_size, self.count_stored()
            generate(self.port, 5, 0)
            wait_for("a request to be stored",
                     lambda: self.count_stored() > stored)

    def has_series(self):
        self.control("store", "flush")
        return glob.glob(f"{self.home}/disk/state/rrd/*/backend-*.rrd")

    def count(self):
        """Return the counters by name and unit."""
        found = collections.Counter()
        subprocess.run(["sync", "-f", f"{self.home}/disk"], check=True)
        device = os.stat(f"{self.home}/disk").st_dev
        fields = rest.read(f"/sys/dev/block/{os.major(device)}:"
                           f"{os.minor(device)}/stat").split()
        found["disk.written", "MB"] = int(fields[6]) * 512 / 1e6
        found["disk.flushes", "1"] = int(fields[15])
        for pid in rest.family(self.pid):
            for size in re.findall(r"^write_bytes: (\d+)",
                                   rest.read(f"/proc/{pid}/io"), re.M):
                found[f"dirtied.{rest.name_of(pid)}", "MB"] += int(size) / 1e6
        for path in re.findall(r'^\[GIN\].*"(/[^"?]*)', rest.read(self.log),
                               re.M):
            found[f"log{path.replace('/', '.')}", "lines"] += 1
            found["log.added", "lines"] += path != "/api/generate"
        found["cpu", "s"] = count_cpu(self.pid)
        return found


def measure_memory(pid):
    return sum(rest.memory(pid).values()) * rest.PAGE / 2**20


def report(name, figures, peer_name=None, baseline=None):
    for (figure, unit), value in sorted(figures.items()):
        peer = baseline and baseline.get((figure, unit))
        if value or peer:
            print(json.dumps({
                "name": f"{name}.{figure}", "value": round(value, 1),
                "unit": unit, "peer": peer_name if peer else None,
                "ratio": round(value / peer, 3) if peer else None,
            }, separators=(",", ":")))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--exporter", nargs=2, type=int)
    parser.add_argument("--pause", type=float, required=True)
    parser.add_argument("words", nargs="+", help="five for each node")
    options = parser.parse_args()
    nodes = [Node(*options.words[i:i + 5])
             for i in range(0, len(options.words), 5)]
    with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
        list(pool.map(Node.warm_up, nodes if options.pause else ()))
    for node in nodes:
        wait_for("the time series", node.has_series)
    for node in nodes:
        node.control("store", "flush")
        if options.pause:
            repeat(options.pause, generate, node.port, TOKENS, RESPONSE_S)
    # The next batches are due a little over one period after the flush.
    time.sleep(OFFSET_S)
    if options.exporter:
        exporter, port = options.exporter
        exporter_cpu = count_cpu(exporter)
        repeat(SCRAPE_S, scrape, port)
    before = [node.count() for node in nodes]
    time.sleep(PERIOD_S)
    results = []
    for node, first in zip(nodes, before):
        results.append({
            (name, f"{unit}/day"): (value - first[name, unit]) * DAY_S /
            PERIOD_S for (name, unit), value in node.count().items()})
        results[-1]["memory", "MiB"] = measure_memory(node.pid)
    for i, figures in enumerate(results):
        report(f"n{i + 1}", figures, "n1", results[0] if i else None)
    if options.exporter:
        peer = {("memory", "MiB"): measure_memory(exporter),
                ("cpu", "s/day"):
                    (count_cpu(exporter) - exporter_cpu) * DAY_S / PERIOD_S}
        report("node_exporter", peer)
        for i, figures in enumerate(results):
            report(f"n{i + 1}.beside_exporter",
                   {key: figures[key] for key in peer}, "node_exporter", peer)


if __name__ == "__main__":
    main()
