"""Print the results as Markdown: the summary table, and one with every run."""
import collections
import math
from collections.abc import Iterable, Iterator, Mapping
from statistics import fmean

import ledger
from results import Key
from scenes import SCENES, Scene

# The runs of one router in one scene, by seed.
Runs = dict[int, dict]


def entries_of(run: dict) -> list[ledger.Entry]:
    return [ledger.Entry(*fields) for fields in run["ledger"]]


def summarize(runs: Runs) -> ledger.Summary:
    return ledger.summarize(*map(entries_of, runs.values()))


def group_by_scene(results: Mapping[Key, dict]) -> Iterator[
        tuple[str, Scene, dict[str, Runs]]]:
    """Yield each scene's title, definition and routers, with drover first."""
    for name, scene in SCENES.items():
        groups = collections.defaultdict(dict)
        for key in sorted((key for key in results if key.scene == name),
                          key=lambda key: (key.router != "drover", key.router)):
            title = name
            if key.seconds:
                title += f", first {key.seconds:g} s"
            if key.stretch != 1:
                title += f", stretched {key.stretch:g} times"
            groups[title].setdefault(key.router, {})[key.seed] = results[key]
        for title, routers in groups.items():
            yield title, scene, routers


def find_peers(routers: Mapping[str, Runs]) -> list[str]:
    return [name for name in routers if name.split(":")[0] != "drover"]


def judge_floor(routers: Mapping[str, Runs]) -> str:
    """Compare drover with its best peer, on the seeds that all of them ran."""
    peers = find_peers(routers)
    seeds = set(routers.get("drover", ())).intersection(
        *(routers[name] for name in peers))
    if not peers or not seeds:
        return "not compared"
    summaries = {name: summarize({seed: routers[name][seed] for seed in seeds})
                 for name in ("drover", *peers)}
    best = min(peers, key=lambda name: ledger.rank(summaries[name]))
    drover, peer = summaries["drover"], summaries[best]
    if not peer.tokens_per_second:
        return "not compared"
    verdict = "holds" if ledger.holds_floor(drover, peer) else "**missed**"
    # Rounding up could show the threshold beside the verdict "missed".
    ratio = math.floor(100 * drover.tokens_per_second / peer.tokens_per_second)
    more = "" if ledger.serves_as_many(drover, peer) else "more failures, "
    return f"{verdict}: {more}{ratio / 100:.2f} of {best}"


def format_rate(rate: float) -> str:
    return f"{rate:,.0f}" if rate >= 100 else f"{rate:.1f}"


def format_seconds(seconds: float) -> str:
    return "∞" if seconds == math.inf else f"{seconds:.1f}"


def format_briefly(runs: Runs | None) -> str:
    if not runs:
        return "not run"
    summary = summarize(runs)
    return " / ".join([str(summary.failed),
                       format_rate(summary.tokens_per_second),
                       format_seconds(summary.mean),
                       format_seconds(summary.p99)])


def make_overview_row(title: str, scene: Scene,
                      routers: Mapping[str, Runs]) -> list[str]:
    best = min((name for name in find_peers(routers) if name != "direct"),
               key=lambda name: ledger.rank(summarize(routers[name])),
               default=None)
    return [title, f"{len(scene.speeds)} {scene.server}",
            format_briefly(routers.get("drover")),
            format_briefly(routers.get("direct")),
            format_briefly(routers.get(best)) + (f" ({best})" if best else ""),
            judge_floor(routers)]


def make_detail_row(scene: Scene, runs: Runs) -> list[str]:
    summary = summarize(runs)
    rate = format_rate(summary.tokens_per_second)
    if len(runs) > 1:
        rates = [ledger.summarize(entries_of(run)).tokens_per_second
                 for run in runs.values()]
        rate += f" ({format_rate(min(rates))} to {format_rate(max(rates))})"
    mean = format_seconds(summary.mean)
    if 0 < summary.failed < summary.requests:
        mean += f" ({summary.served_mean:.1f} if served)"
    goodput = ""
    if scene.target:
        goodput = format(100 * fmean(
            ledger.goodput(entries_of(run), scene.target * run["stretch"])
            for run in runs.values()), ".0f")
    return [str(len(runs)), f"{summary.failed} of {summary.requests}", rate,
            mean, format_seconds(summary.p99),
            format_seconds(summary.first_p50), goodput,
            f"{100 * max(run['cpu_busy'] for run in runs.values()):.0f}"]


def print_table(headings: list[str], rows: Iterable[list[str]]) -> None:
    for row in (headings, ["---"] * len(headings), *rows):
        print("|", " | ".join(row), "|")


def print_report(results: Mapping[Key, dict]) -> None:
    groups = list(group_by_scene(results))
    print("Each cell has failed requests / tokens per second / mean / p99 "
          "latency in seconds.\nA failed request has an infinite latency.\n")
    print_table(["Scene", "Servers", "drover", "Direct", "Best other router",
                 "Floor"], (make_overview_row(*group) for group in groups))
    print()
    print_table(
        ["Scene", "Router", "Runs", "Failed", "Tokens/s", "Mean, s", "p99, s",
         "Median first byte, s", "Goodput, %", "CPU, %"],
        ([title + (" (simulated)" if scene.simulated else ""), name,
          *make_detail_row(scene, runs)]
         for title, scene, routers in groups for name, runs in routers.items()))
