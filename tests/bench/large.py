#!/usr/bin/env python3
"""Measure the CPU time of drover with large inputs.

Usage: large.py DIRECTORY [prompts] [reports]

DIRECTORY has the programs.  "prompts" compares the router with nginx, and
"reports" compares commands with sqlite3, gzip or "rrdtool graph" of one
metric.  The output is one JSON object for each measurement.  The variable KEEP
names a directory that keeps the generated state for the next run.
"""
import array
import contextlib
import glob
import http.client
import http.server
import json
import os
import random
import re
import resource
import shlex
import socket
import sqlite3
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time

MODELS = [{"name": f"m{i}:latest", "model": f"m{i}:latest", "size": 1 << 30,
           "digest": f"{i:064x}", "context_length": 262144}
          for i in range(200)]
FIXED = {"/api/version": {"version": "0.33.0"},
         "/api/tags": {"models": MODELS}, "/api/ps": {"models": MODELS[:10]},
         "/api/show": {"capabilities": ["completion"]}}
ANSWER = {"message": {"role": "assistant", "content": "Yes"}, "done": True,
          "response": "Yes", "prompt_eval_count": 9, "eval_count": 1}
# Each program has a list of arguments.  "!" marks a command that must fail.
FEATURES = {
    "droverctl -t 60": """version; help; status; status --all; doctor; nodes;
        node n1; devices; processes; notes; backends; models; model show m0;
        placements; route; route m0; queues; requests; requests --failed;
        requests -s 7d; requests -s 7d -l 0; ! -j trace n1-0; capacity;
        faults; faults --closed; fault F100500; predictions; risks; notify;
        plans --ended; policy; simulate --inject backend.crash@n1/b; keys;
        usage; usage -s 400d; usage -s 400d --by model; usage -s 400d --by key;
        usage -s 35d --by hour; usage -s 400d --by month,key --csv; config;
        events; audit -l 1000; report; report --last 365d;
        report n1 --last 365d; store status; note n1 text;
        backup out --overwrite; image - --at 3d; incident export 5m --file out;
        incident export 1h --file out; incident report hour --overwrite;
        incident export F100000 --file out; ! incident export F99""",
    "droverctl --complete": "droverctl route m1; droverctl fault F",
    "drovergraph": """-l; -s 15m cpu_busy; -s 7d cpu_busy; -s 1d latency;
        -s 1d --by key requests; -s 30d --by key requests;
        -s 365d --by key requests; -s 365d --by model tokens;
        -s 365d -w 800 -H 300 -o out.png cpu_busy""",
    "drover --once": """-s overview; -s models; -s requests; -s history;
        -s events; -s audit; -s usage; -s report; -s problems;
        -s faults; -s capacity; -s manual; hour""",
    # This program reads through libdrover alone.
    "droverstat": "-1; -j; -o; -t request; --at 10m; --at 6d",
    "curl -sf --unix-socket run/core.sock --url": "; ".join(
        f"d/api/v1/{path}" for path in (
            "status", "models", "examination", "faults?closed=yes",
            "requests?since=7d", "usage", "report?last=31536000"))}

GRAPH = ("rrdtool graph out.png -s -365d -w 800 -h 300 "
         "DEF:a=state/rrd/n1/node.rrd:cpu_busy:AVERAGE LINE:a#0072b2")
# These peers produce the same rows, the same bytes, or as many graphs.
PEERS = {
    "export 1h --file out": "sh -c 'gzip -d <hour | gzip >out'",
    "report hour --overwrite": f"sh -c '{GRAPH}; {GRAPH}; {GRAPH}'",
    "usage -s 400d": """sqlite3 -column state/usage.db "SELECT key, model,
        sum(requests), sum(errors), sum(prompt_tokens), sum(output_tokens)
        FROM usage GROUP BY key, model" """,
    "-s 7d -l 0": 'sqlite3 -column state/usage.db "SELECT ' + ",".join(
        f"object->>'{name}'" for name in """id started model state status key
        backend wait ttft duration tokens program""".split()) +
    ' FROM requests ORDER BY started"',
    "backup out --overwrite": """sqlite3 out "ATTACH 'state/usage.db' AS old;
        CREATE TABLE usage AS SELECT * FROM old.usage;
        PRAGMA main.integrity_check" """}


class Ollama(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = json.dumps(FIXED.get(self.path, ANSWER)).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json"
                         b"\r\nContent-Length: %d\r\n\r\n%s"
                         % (len(body), body))

    do_POST = do_GET


def await_true(what, check):
    """Return the first true result.  An OSError counts as a false one."""
    deadline = time.monotonic() + 240
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if result := check():
                return result
        time.sleep(0.1)
    sys.exit(f"timed out waiting for {what}")


def find_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def list_family(pid):
    yield pid
    with open(f"/proc/{pid}/task/{pid}/children") as file:
        for child in file.read().split():
            yield from list_family(child)


def read_cpu_ms(pid, name=""):
    """Sum over the threads of the processes whose name contains "name"."""
    total = 0
    for member in list_family(pid):
        with open(f"/proc/{member}/comm") as file:
            if name not in file.read():
                continue
        for path in glob.glob(f"/proc/{member}/task/*/schedstat"):
            with open(path) as file:
                total += int(file.read().split()[0]) / 1e6
    return total


def report(name, value, unit, peer, peer_value):
    print(json.dumps({"name": name, "value": round(value, 2), "unit": unit,
                      "peer": f"{peer} {peer_value:.2f}",
                      "ratio": round(value / peer_value, 2)}), flush=True)


def send(port, path, body=None, count=1, headers={}):
    server = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    with contextlib.closing(server):
        for _ in range(count):
            server.request("POST" if body else "GET", path, body, headers)
            response = server.getresponse()
            answer = response.read()
            if response.status != 200:
                raise OSError(f"{path}: {response.status} {answer[:200]}")
    return answer


def make_chat(model, texts):
    return json.dumps({"model": model, "stream": False, "messages": [
        {"role": ("user", "assistant")[i % 2], "content": text}
        for i, text in enumerate(texts)]}).encode()


@contextlib.contextmanager
def run_proxy(port, *command):
    with subprocess.Popen(command, stderr=subprocess.DEVNULL) as process:
        try:
            await_true(command[0], lambda: send(
                port, "/api/chat", make_chat("m0", ["Hello"])))
            yield process.pid
        finally:
            process.terminate()


def run_drover(work, port, backend):
    with open(f"{work}/drover.conf", "w") as file:
        file.write(f"""node: {{name: n1, address: 127.0.0.1}}
cluster: {{listen: ""}}
router: {{listen: "127.0.0.1:{port}", peers: ""}}
backend: {{discover: false}}
backends: [{{name: b, kind: ollama, url: "http://127.0.0.1:{backend}"}}]
""")
    return run_proxy(port, "droverd", "-r", f"{work}/run", "-s",
                     f"{work}/state", "-f", f"{work}/drover.conf")


def run_nginx(work, port, backend):
    with open(f"{work}/nginx.conf", "w") as file:
        file.write(f"""daemon off; master_process off; pid {work}/pid;
events {{}}
http {{ access_log {work}/access; client_max_body_size 0;
    client_body_temp_path {work}/body; proxy_temp_path {work}/proxy;
    upstream mock {{ server 127.0.0.1:{backend}; keepalive 8; }}
    server {{ listen 127.0.0.1:{port}; location / {{
        proxy_pass http://mock; proxy_http_version 1.1;
        proxy_set_header Connection ""; proxy_request_buffering off;
        proxy_buffering off; client_body_buffer_size 64k; }} }} }}
""")
    return run_proxy(port, "nginx", "-e", "stderr", "-c", f"{work}/nginx.conf")


def measure_prompts(work, backend):
    """The messages are this script's own text, in pieces of 3,500 bytes."""
    with open(__file__) as file:
        text = file.read() * 500
    ours, theirs = find_port(), find_port()
    with run_drover(work, ours, backend) as drover, \
            run_nginx(work, theirs, backend) as nginx:
        for name, turns, count in ("420_kb", 113, 30), ("4_mb", 1075, 5):
            body = make_chat("m0", [text[i * 3500:][:3500]
                                    for i in range(turns)])
            costs = {(ours, drover, "router"): [], (theirs, nginx, ""): []}
            for _ in range(7):
                for (port, *process), values in costs.items():
                    before = read_cpu_ms(*process)
                    send(port, "/api/chat", body, count)
                    values.append((read_cpu_ms(*process) - before) / count)
            router, peer = map(statistics.median, costs.values())
            report(f"prompt_{name}", router, "ms", "nginx", peer)


def grow_usage(path):
    """Fill the tables to half of their daily limit, and 10,000 requests."""
    pairs = [(f"key{k}", f"m{m}:latest")
             for k in range(100) for m in range(20)]
    now = int(time.time())
    with contextlib.closing(sqlite3.connect(path)) as db, db:
        for table, period, seconds, periods, rows in (
                ("usage", "day", 86400, 399, 2000),
                ("hours", "hour", 3600, 839, 400),
                ("minutes", "minute", 60, 2879, 80)):
            db.executemany(
                f"INSERT INTO {table} ({period}, node, run, key, keyed, model,"
                " sequence, requests, completed, output_tokens) VALUES "
                "(?, 'n1', 1, ?, 1, ?, 1, ?4, ?4, ?4 * 200)",
                ((now // seconds - age, *pair, random.randint(1, 40))
                 for age in range(periods, 0, -1)
                 for pair in sorted(random.sample(pairs, rows))))
        version, started, text = db.execute(
            "SELECT version, started, object FROM requests").fetchone()
        db.execute("DELETE FROM requests")
        for at in range((now - 99000) * 10**9, now * 10**9, 10**10):
            db.execute("INSERT INTO requests VALUES (NULL, ?1, 0, ?2, ?2, 0, "
                       "?2, ?3)",
                       (version, at, text.replace(str(started), str(at))))


def grow_series(path):
    """Put a value into every row of an RRD file."""
    with open(path, "r+b") as file:
        sources, archives = struct.unpack_from("QQ", file.read(128), 24)
        start = 144 + 232 * sources + (128 + 80 * sources) * archives
        count = (file.seek(0, os.SEEK_END) - start) // 8
        noise = array.array("d", (random.uniform(1, 50) for _ in range(997)))
        file.seek(start)
        file.write((noise * (count // 997 + 1))[:count])


def is_at_rest(pid, since_ns):
    """The core checks the file, stores new requests, and sums minutes last."""
    with contextlib.closing(sqlite3.connect("state/usage.db")) as db:
        is_summed, = db.execute(
            "SELECT (SELECT max(started) FROM requests) >= ? AND "
            "(SELECT min(first) FROM spans WHERE period = 2) < "
            "(SELECT min(minute) + 60 FROM minutes)", [since_ns]).fetchone()
    for member in list_family(pid):
        for path in glob.glob(f"/proc/{member}/task/*/stat"):
            with open(path) as file:
                if file.read().rpartition(") ")[2][0] in "RD":
                    return False
    return is_summed


def measure_command(pid, command):
    """Return the least CPU time of the command and the daemon together."""
    def read_total():
        return read_cpu_ms(pid) + 1000 * sum(
            resource.getrusage(resource.RUSAGE_CHILDREN)[:2])

    costs = []
    while len(costs) < 3 and sum(costs) < 400:
        with contextlib.suppress(FileNotFoundError):
            os.remove("out")
        before = read_total()
        result = subprocess.run(shlex.split(command.replace("!", "")),
                                capture_output=True, stdin=subprocess.DEVNULL)
        costs.append(read_total() - before)
        # The status of these two depends on the machine.
        if bool(result.returncode) != ("!" in command) and \
                not re.search("doctor|60 status", command):
            print(f"{command}: status {result.returncode}: {result.stderr}",
                  file=sys.stderr)
            return None
    return min(costs)


def use_models(port):
    for model in range(10):
        send(port, "/api/chat", make_chat(f"m{model}", ["Hello"]))


def has_series(port):
    use_models(port)
    subprocess.run(["droverctl", "store", "flush"], capture_output=True)
    return len(glob.glob("state/rrd/*/traffic/m*.rrd")) >= 10 and \
        os.path.exists("state/rrd/n1/node.rrd")


def await_sample():
    """Return the time by which a sample has followed the last request."""
    def read_sampled():
        result = subprocess.run("droverctl -j nodes".split(), check=True,
                                capture_output=True)
        return json.loads(result.stdout)["nodes"][0]["sampled"]

    asked = time.time_ns()
    await_true("a sample", lambda: read_sampled() > asked)
    return time.time_ns()


def make_state(work, backend):
    port = find_port()
    with run_drover(work, port, backend):
        await_true("the time series", lambda: has_series(port))
        # The week's log repeats this request and the sample after it.
        await_sample()
        before = await_sample()
        send(port, "/api/chat", make_chat("m0", ["Hello"]))
        after = await_sample()
    os.rename("state/flight", "flight")
    with subprocess.Popen(f"bench-age state/state.db flight state/flight "
                          f"{before} {after}".split()) as age:
        grow_usage("state/usage.db")
        for path in glob.glob("state/rrd/**/*.rrd", recursive=True):
            grow_series(path)
    if age.returncode != 0:
        sys.exit("cannot age the state")


def list_commands():
    """The variable ONLY is a pattern that selects commands."""
    commands = (" ".join([program] + arguments.split())
                for program, text in FEATURES.items()
                for arguments in text.split(";"))
    return filter(re.compile(os.environ.get("ONLY", "")).search, commands)


def measure_reports(work, backend):
    port = find_port()
    os.environ.update(DROVER_RUNTIME_DIRECTORY=f"{work}/run", COLUMNS="120")
    if not os.path.exists("state"):
        make_state(work, backend)
    with run_drover(work, port, backend) as pid:
        started = time.time_ns()
        use_models(port)
        await_true("the core to rest", lambda: is_at_rest(pid, started))
        if not os.path.exists("hour"):
            subprocess.run("droverctl incident export 1h --file hour".split(),
                           check=True, capture_output=True)
        peer = measure_command(pid, GRAPH)
        for command in list_commands():
            if cost := measure_command(pid, command):
                own = next((PEERS[end] for end in PEERS
                            if command.endswith(end)), GRAPH)
                report(command, cost, "ms",
                       re.search("sqlite3|gzip|rrdtool", own)[0],
                       peer if own == GRAPH else measure_command(pid, own))
        packed, plain = (len(send(port, "/metrics", headers={
            "Accept-Encoding": name})) / 1000 for name in ("gzip", "identity"))
        report("metrics", packed, "KB", "uncompressed", plain)


def main():
    parts = {"prompts": measure_prompts, "reports": measure_reports}
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(parts):
        sys.exit(__doc__)
    programs = os.path.abspath(sys.argv[1])
    os.environ["PATH"] = (f"{programs}:{programs}/../bench:"
                          f"{os.environ['PATH']}:/usr/sbin")
    start = os.getcwd()
    random.seed(1)
    backend = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Ollama)
    backend.handle_error = lambda *_: None
    threading.Thread(target=backend.serve_forever, daemon=True).start()
    for part in sys.argv[2:] or parts:
        with tempfile.TemporaryDirectory() as work:
            work = os.path.join(start, os.environ.get("KEEP", work), part)
            os.makedirs(work, exist_ok=True)
            os.chdir(work)
            parts[part](work, backend.server_port)


if __name__ == "__main__":
    main()
