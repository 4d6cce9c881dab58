"""Measure the runs that the results lack; run.sh starts this script."""
import argparse
import contextlib
import fnmatch
import itertools
import os
import pathlib
import re
import resource
import signal
import sys
import threading
import time
from collections.abc import Iterator, Sequence

import ledger
import results
from generator import Clients, send_requests
from processes import Run, fetch, kill
from report import print_report
from results import Key
from routers import PROGRAMS, applies, start_routers
from scenes import GROUPS, SCENES, Scene
from servers import CORE, Servers, cpu_seconds, start_servers
from simulator import Simulators

LOGS = os.environ.get("BENCH_LOGS")
CORES = os.sched_getaffinity(0)


def read_cpu_ticks() -> tuple[int, int]:
    """Return the machine's idle and total time."""
    with open("/proc/stat") as file:
        ticks = [int(word) for word in file.readline().split()[1:9]]
    return ticks[3] + ticks[4], sum(ticks)


def count_tokens(servers: Servers, kind: str) -> list[int]:
    return [int(re.search(rf"^llamacpp:{kind}_total (\d+)",
                          fetch(port, "/metrics"), re.M)[1])
            for port in servers.ports]


def describe_servers(scene: Scene, servers: Servers) -> dict:
    """Return the work that the servers have done since they started."""
    if scene.server != "llama-server" or scene.fails_at:
        return {}
    return {"server_cpu": sum(cpu_seconds(process.pid)
                              for process in servers.processes),
            "prompt_tokens": count_tokens(servers, "prompt_tokens"),
            "output_tokens": count_tokens(servers, "tokens_predicted")}


def save_access_logs(run: Run, key: Key) -> None:
    name = f"{key.scene}-{key.seed}-{key.router}.log".replace("/", "_")
    text = "".join(path.read_text()
                   for path in run.work.glob("state*/**/access*"))
    if text:
        pathlib.Path(LOGS, name).write_text(text)


def prepare(run: Run, key: Key, servers: Servers) -> Clients:
    scene = SCENES[key.scene]
    ports = start_routers(run, scene, servers, key.router)
    if scene.fails_at:
        timer = threading.Timer(scene.stretch * scene.fails_at, kill,
                                servers.processes[:1])
        timer.start()
        run.callback(timer.cancel)
    return Clients(scene, key.seed, ports, run.key, key.seconds)


def measure(keys: Sequence[Key], simulators: Simulators,
            store: pathlib.Path) -> list[dict]:
    """Measure runs of one scene at the same time, each on its own servers."""
    scene = SCENES[keys[0].scene]
    if not scene.simulated:
        simulators.close()
    os.sched_setaffinity(
        0, CORES if scene.simulated else CORES - {CORE} or CORES)
    with contextlib.ExitStack() as stack:
        prepared = []
        for lane, key in enumerate(keys):
            run = stack.enter_context(Run())
            if LOGS:
                # This runs after the routers have flushed their logs.
                run.callback(save_access_logs, run, key)
            if scene.simulated:
                servers = simulators.get(scene, lane, key.router == "dynamo")
            else:
                servers = start_servers(run, scene, store)
            prepared.append((servers, prepare(run, key, servers)))
        idle, total = read_cpu_ticks()
        send_requests([clients for _, clients in prepared])
        idle_after, total_after = read_cpu_ticks()
        busy = 1 - (idle_after - idle) / max(1, total_after - total)
        if not all(clients.entries for _, clients in prepared):
            raise RuntimeError("no request was due; raise --seconds")
        return [{"ledger": clients.entries, "cpu_busy": round(busy, 2),
                 "time": time.time()} | describe_servers(scene, servers)
                for servers, clients in prepared]


def parse_routers(text: str) -> list[str]:
    for name in text.split(","):
        if name.split(":")[0] not in PROGRAMS:
            raise argparse.ArgumentTypeError(
                f'invalid router "{name}": expected {", ".join(PROGRAMS)}')
    return text.split(",")


def parse_seeds(text: str) -> list[int]:
    if not re.fullmatch(r"\d+(,\d+)*", text):
        raise argparse.ArgumentTypeError(
            f'invalid seeds "{text}": expected numbers, such as 1,2,3')
    return [int(word) for word in text.split(",")]


def parse_selection(text: str) -> list[tuple[str, list[str]]]:
    pattern, equals, routers = text.partition("=")
    names = GROUPS.get(pattern) or fnmatch.filter(SCENES, pattern)
    if not names:
        raise argparse.ArgumentTypeError(
            f'invalid scene "{pattern}": expected a pattern for any of '
            f'{", ".join(SCENES)}, or {" or ".join(GROUPS)}')
    return [(name, parse_routers(routers) if equals else []) for name in names]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "run.sh", description="Compare drover with other routers and with a "
        "direct connection, and print the tables of all results.")
    add = parser.add_argument
    add("results", metavar="RESULTS",
        help="file to append to; the runs that it has are skipped")
    add("selections", metavar="SCENE[=ROUTER,...]", nargs="*",
        type=parse_selection, default=[parse_selection("*")],
        help='a pattern, "real" or "simulated" (default: all scenes, with '
        "drover and the peers in scenes.py)")
    add("--routers", type=parse_routers, metavar="ROUTER,...",
        help='run only these; "haproxy" selects the tuned one of each scene')
    add("--seeds", type=parse_seeds, default=[1], metavar="SEED,...")
    add("--seconds", type=float, help="start no request after this time")
    add("--short", action="store_true",
        help="run several routers at once in front of slow simulated servers, "
        "and omit all but the first two peers unless they fit too")
    add("--again", action="store_true", help="repeat and replace earlier runs")
    add("--merge", action="append", default=[], metavar="FILE",
        help="also use the results in this file")
    add("--report", action="store_true", help="only print the tables")
    return parser.parse_intermixed_args()


def choose_routers(scene: Scene, options: argparse.Namespace) -> list[str]:
    routers = ["drover", *scene.peers]
    if options.routers:
        return [name for wanted in options.routers for name in (
            [name for name in routers if name.split(":")[0] == wanted] or
            [wanted])]
    return routers[:max(3, scene.lanes)] if options.short else routers


def list_batches(options: argparse.Namespace,
                 done: set[Key]) -> Iterator[list[Key]]:
    """Yield the runs, in groups that are measured at the same time."""
    for name, routers in itertools.chain(*options.selections):
        scene = SCENES[name]
        routers = routers or choose_routers(scene, options)
        for router in routers:
            if not applies(router, scene):
                print(f"{name}: {router} does not apply", file=sys.stderr)
        for seed in options.seeds:
            keys = [Key(name, router, seed, options.seconds, scene.stretch)
                    for router in routers if applies(router, scene)]
            keys = [key for key in dict.fromkeys(keys) if key not in done]
            done.update(keys)
            lanes = scene.lanes if options.short else 1
            batches = [keys[i:i + lanes] for i in range(0, len(keys), lanes)]
            # The order of the routers changes with the seed.
            for i in range(len(batches)):
                yield batches[(seed + i) % len(batches)]


def report_outcome(key: Key, result: dict, seconds: float) -> None:
    summary = ledger.summarize(result["ledger"])
    print(f"{key.scene}, seed {key.seed}, {key.router}: "
          f"{summary.tokens_per_second:.1f} tokens/s, "
          f"{dict(summary.outcomes)}, took {seconds:.0f} s", file=sys.stderr)


def measure_all(options: argparse.Namespace, done: set[Key]) -> int:
    status = 0
    with Run() as shared, Simulators() as simulators:
        for keys in list_batches(options, done):
            started = time.monotonic()
            try:
                measured = measure(keys, simulators, shared.work / "store")
            except RuntimeError as error:
                print(f"cannot measure {keys[0].scene} with "
                      f"{', '.join(key.router for key in keys)}: {error}",
                      file=sys.stderr)
                simulators.close()
                status = 1
                continue
            for key, result in zip(keys, measured):
                results.append(options.results, key, result)
                report_outcome(key, result, time.monotonic() - started)
    return status


def main() -> int:
    options = parse_arguments()
    paths = [options.results, *options.merge]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    status = 0
    if not options.report:
        pathlib.Path(options.results).touch()
        done = set(results.read(paths))
        status = measure_all(options, set() if options.again else done)
    print_report(results.read(paths))
    return status


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (OSError, ValueError) as error:
        sys.exit(f"run.sh: {error}")
