#!/usr/bin/env python3
"""report.py RESULTS: print the results of run.sh as a Markdown table."""
import collections
import json
import math
import sys
from statistics import mean


def goodput(run):
    good = sum(latency <= run["target"] for latency in run["latencies"])
    return 100 * good / run["offered"]


def spread(values, digits):
    return "{1:.{0}f} ({2:.{0}f} to {3:.{0}f})".format(
        digits, mean(values), min(values), max(values))


def describe(runs):
    served = sorted(latency for run in runs for latency in run["latencies"])
    if not served:
        return [len(runs), 0, "", "", 0]
    return [
        len(runs), spread([goodput(run) for run in runs], 0),
        spread([mean(run["latencies"]) for run in runs if run["latencies"]],
               1),
        f"{served[math.ceil(0.99 * len(served)) - 1]:.1f}",
        round(100 * len(served) / sum(run["offered"] for run in runs))]


def main(path):
    groups = collections.defaultdict(list)
    with open(path) as results:
        for run in map(json.loads, results):
            groups[run["scene"], run["router"]].append(run)
    rows = [["Scene", "Router", "Runs", "Goodput, %", "Mean latency, s",
             "p99, s", "Served, %"], ["---"] * 7]
    rows += [[*key, *describe(runs)] for key, runs in sorted(groups.items())]
    for row in rows:
        print("|", " | ".join(map(str, row)), "|")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)
