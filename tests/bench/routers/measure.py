"""Measure the runs that a results file lacks; run.sh starts this script."""
import json
import os
import pathlib
import re
import signal
import sys
import tempfile
import threading
import time

from generator import send_requests
from processes import Run, fetch, kill
from routers import PROGRAMS, start_routers
from scenes import SCENES
from servers import CORE, PORTS, cpu_seconds, start_servers

STRETCH = float(os.environ.get("BENCH_STRETCH", 1))
LOGS = os.environ.get("BENCH_LOGS")


def count_tokens(kind):
    return [int(re.search(rf"^llamacpp:{kind}_total (\d+)",
                          fetch(port, "/metrics"), re.M)[1]) for port in PORTS]


def count_offered(scene, responses, failures):
    """Omit a request whose record guidellm has dropped while exiting."""
    planned = scene.conversations * scene.turns
    if failures and scene.turns > 1:
        return planned
    return max(len(responses) + len(failures), planned - len(scene.models))


def save_access_logs(run, key):
    name = "{scene}-{seed}-{router}.log".format(**key).replace("/", "_")
    text = "".join(path.read_text()
                   for path in run.work.glob("state*/**/access*"))
    if text:
        pathlib.Path(LOGS, name).write_text(text)


def measure(key, store):
    scene = SCENES[key["scene"]].stretched(STRETCH)
    with Run() as run:
        if LOGS:
            # This runs after the routers have exited and flushed their logs.
            run.callback(save_access_logs, run, key)
        servers = start_servers(run, scene, store)
        start_routers(run, scene, key["router"])
        if scene.fails:
            timer = threading.Timer(1 + scene.seconds / 2, kill, servers[:1])
            timer.start()
            run.callback(timer.cancel)
        before = sum(cpu_seconds(server.pid) for server in servers)
        responses, failures = send_requests(run, scene, key["seed"])
        responses.sort(key=lambda response: response["request_start_time"])
        result = {
            "offered": count_offered(scene, responses, failures),
            "target": scene.target,
            "latencies": [round(response["request_latency"], 3)
                          for response in responses],
            "first_token_ms": [round(response["time_to_first_token_ms"] or 0)
                               for response in responses],
            "errors": [failure[:160] for failure in failures],
            "load_average": os.getloadavg()[0],
            "time": round(time.time())}
        if not scene.fails and not scene.ollama:
            result |= {
                "server_cpu": sum(cpu_seconds(server.pid)
                                  for server in servers) - before,
                "prompt_tokens": count_tokens("prompt_tokens"),
                "output_tokens": count_tokens("tokens_predicted")}
        return result


def list_runs(seeds, comparisons):
    """Interleave the routers, in an order that changes with the seed."""
    if not re.fullmatch(r"\d+(,\d+)*", seeds):
        sys.exit(f'invalid seeds "{seeds}": expected numbers, such as 1,2,3')
    for seed in map(int, seeds.split(",")):
        for comparison in comparisons:
            scene, _, names = comparison.partition("=")
            routers = names.split(",")
            if scene not in SCENES or any(
                    name.split(":")[0] not in PROGRAMS for name in routers):
                sys.exit(f'invalid comparison "{comparison}": expected one of '
                         f'{", ".join(SCENES)}, then "=" and a list of '
                         f'{", ".join(PROGRAMS)}')
            for i in range(len(routers)):
                yield {"scene": scene, "seed": seed,
                       "router": routers[(seed + i) % len(routers)]}


def main(path, seeds, *comparisons):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    os.sched_setaffinity(0, os.sched_getaffinity(0) - {CORE} or {CORE})
    status = 0
    with open(path, "a+") as results, tempfile.TemporaryDirectory() as work:
        results.seek(0)
        done = [json.loads(line) for line in results]
        for key in list(list_runs(seeds, comparisons)):
            if any(key.items() <= result.items() for result in done):
                continue
            try:
                result = measure(key, pathlib.Path(work, "store"))
                print(json.dumps(key | result), file=results, flush=True)
            except RuntimeError as error:
                print(f"cannot measure {key}: {error}", file=sys.stderr)
                status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
