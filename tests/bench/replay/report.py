#!/usr/bin/env python3
"""Summarize the runs that "run.sh -o FILE" has kept.

Each JSON line has drover's median or worst figure over the windows, and its
ratio to the peer that is best in that figure.  The Markdown table has a row for
each proxy, with HAProxy at the maxconn that gave the highest median goodput.
"""
import argparse
import collections
import json
import statistics
import sys

# The name, the unit, and whether more is better.
FIGURES = [("goodput", "share", True), ("p50_ms", "ms", False),
           ("p99_ms", "ms", False), ("hit_rate", "share", True),
           ("served", "share", True)]
# A delay of this share of the first-token target can change the goodput.
LATE_SHARE = 0.1


def read_cells(paths):
    """Return the runs of each proxy, by trace, scene and load."""
    cells = collections.defaultdict(lambda: collections.defaultdict(list))
    for path in paths:
        with open(path) as file:
            for run in map(json.loads, file):
                cell = run["trace"], run["scene"], run["load"]
                cells[cell][run["proxy"]].append(run)
    return dict(sorted(cells.items()))


def median(runs, figure):
    return statistics.median(run[figure] for run in runs)


def worst(runs, figure, more_is_better):
    return (min if more_is_better else max)(run[figure] for run in runs)


def print_comparison(name, unit, values, more_is_better):
    value = values.pop("drover")
    peer = (max if more_is_better else min)(values, key=values.get, default="")
    theirs = values.get(peer)
    print(json.dumps({
        "name": name, "value": round(value, 4), "unit": unit,
        "peer": peer and f"{peer} {theirs:g}",
        "ratio": round(value / theirs, 3) if theirs else None
    }, separators=(",", ":")))


def print_lines(cells):
    for (trace, scene, load), proxies in cells.items():
        if "drover" not in proxies:
            sys.exit("cannot compute ratios without drover; use the table")
        for figure, unit, more in FIGURES:
            name = f"replay.{trace}.{scene}.{load * 100:.0f}.{figure}"
            print_comparison(name, unit, {
                proxy: median(runs, figure) for proxy, runs in proxies.items()
            }, more)
            print_comparison(name + ".worst", unit, {
                proxy: worst(runs, figure, more)
                for proxy, runs in proxies.items()
            }, more)


def with_best_haproxy(proxies):
    tried = [proxy for proxy in proxies if proxy.startswith("haproxy-")]
    best = max(tried, default=None, key=lambda proxy: (
        median(proxies[proxy], "goodput"), -median(proxies[proxy], "p99_ms")))
    return {proxy: runs for proxy, runs in sorted(proxies.items())
            if proxy not in tried or proxy == best}


def format_figure(runs, figure, unit, more_is_better):
    form = "{:.1%}" if unit == "share" else "{:,.0f}"
    text = form.format(median(runs, figure))
    if len(runs) > 1:
        text += f" ({form.format(worst(runs, figure, more_is_better))})"
    return text


def print_table(cells):
    print("| Trace | Scene | Load | Proxy | Goodput | p50, ms | p99, ms "
          "| Cache hits | Served |\n" + "| --- " * 9 + "|")
    for (trace, scene, load), proxies in cells.items():
        start = [trace, scene, f"{load:.0%}"]
        for proxy, runs in with_best_haproxy(proxies).items():
            row = [format_figure(runs, *figure) for figure in FIGURES]
            print("|", " | ".join(start + [proxy] + row), "|")
            start = [""] * len(start)


def report_lateness(cells):
    runs = [run for proxies in cells.values() for runs in proxies.values()
            for run in runs]
    disturbed = {(run["trace"], run["scene"], run["load"], run["window"])
                 for run in runs
                 if run["late_p99_ms"] > LATE_SHARE * run["target_ms"]}
    for trace, scene, load, window in sorted(disturbed):
        print(f"warning: the machine was too busy during {trace}, {scene}, "
              f"load {load}, window {window}", file=sys.stderr)
    print("In the worst run, 99% of the timers were at most",
          worst(runs, "late_p99_ms", False), "ms late.  The longest delay was",
          worst(runs, "late_max_ms", False), "ms.", file=sys.stderr)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("-m", "--markdown", action="store_true",
                        help="print the medians and, in parentheses, the "
                        "worst runs as a table")
    parser.add_argument("files", metavar="FILE", nargs="+")
    options = parser.parse_args()
    cells = read_cells(options.files)
    if not cells:
        sys.exit("cannot report: the files contain no runs")
    (print_table if options.markdown else print_lines)(cells)
    report_lateness(cells)


main()
