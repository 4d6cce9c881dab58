#!/usr/bin/env python3
"""failures.py PROGRAM DIRECTORY: score the detectors on real failures.

PROGRAM is bench-failures.  DIRECTORY has infinitehbd.csv, GWDG.tar.xz and
labels.csv; see tests/bench/README.md.
"""
import bisect
import csv
import io
import statistics
import subprocess
import sys
import tarfile
from collections import defaultdict, namedtuple
from pathlib import Path

SERVERS = 200
DAYS = 349
WEEK = 7
STEPS_PER_DAY = 4
GPU_COLUMNS = "mem_used_mib temp_c power_w util_pct sm_clock_mhz".split()

Moment = namedtuple("Moment", "risk recent fails wait")


def run(lines):
    return [float(word) for word in subprocess.check_output(
        [sys.argv[1]], input="\n".join(lines) + "\n", text=True).split()]


def read_table(name):
    with open(Path(sys.argv[2], name)) as file:
        return list(csv.DictReader(file))


def list_moments():
    """Sample every server that is in service, including the faultless."""
    servers = defaultdict(list)
    for row in read_table("infinitehbd.csv"):
        servers[row["node"]].append((float(row["start_day"]),
                                     float(row["end_day"] or DAYS)))
    lines, facts = [], []
    for faults in [*servers.values()] + [[]] * (SERVERS - len(servers)):
        faults.sort()
        for step in range((DAYS - WEEK) * STEPS_PER_DAY):
            now = step / STEPS_PER_DAY
            count = bisect.bisect(faults, (now, DAYS))
            recovered = max((end for _, end in faults[:count]), default=-DAYS)
            if now < recovered + 1 / 24:
                continue
            wait = faults[count][0] - now if count < len(faults) else DAYS
            lines.append(f"risk {now}" + "".join(
                f" {start} {end}" for start, end in faults[:count]))
            facts.append((now - recovered < WEEK, wait < WEEK, wait))
    return [Moment(risk, *fact) for risk, fact in zip(run(lines), facts)]


def score_risk():
    moments = sorted(list_moments(), key=lambda moment: -moment.risk)
    hits = [i for i, moment in enumerate(moments) if moment.fails]
    rule = [moment for moment in moments if moment.recent]
    matched = moments[:hits[sum(moment.fails for moment in rule) - 1] + 1]
    for name, warned in (("any server", moments), ("7-day rule", rule),
                         ("risk, at that recall", matched)):
        waits = [moment.wait for moment in warned if moment.fails]
        print(f"{name}: precision {len(waits) / len(warned):.3f}, recall "
              f"{len(waits) / len(hits):.3f}, median warning "
              f"{statistics.median(waits):.1f} days")
    for low, high in ((0, .05), (.05, .1), (.1, .2), (.2, 1)):
        part = [moment for moment in moments if low <= moment.risk < high]
        print(f"stated {statistics.mean(one.risk for one in part):.3f}, "
              f"observed {statistics.mean(one.fails for one in part):.3f}, "
              f"{len(part) // STEPS_PER_DAY} server-days")


def find_alarms(rows, gpu):
    lines = ["reset"]
    for row in rows:
        # Without any GPU's readings, the sampling process was not running.
        sampled = any(row[f"gpu{other}_temp_c"] for other in range(4))
        lines.append(f"gpu {row['timestamp']} {0 if sampled else 'nan'} " +
                     " ".join(row[f"gpu{gpu}_{name}"] or "nan"
                              for name in GPU_COLUMNS))
    return [int(row["timestamp"]) for row, raised
            in zip(rows, run(lines)[1:]) if raised]


def score_losses():
    labels = read_table("labels.csv")
    delays, false_alarms, days = [], [], 0
    with tarfile.open(Path(sys.argv[2], "GWDG.tar.xz")) as archive:
        for member in filter(tarfile.TarInfo.isfile, archive):
            rows = list(csv.DictReader(
                io.TextIOWrapper(archive.extractfile(member))))
            days += len(rows) / 144
            alarms = {at for gpu in range(4) for at in find_alarms(rows, gpu)}
            for label in labels:
                start, end = int(label["start"]), int(label["end"])
                inside = {at for at in alarms if start <= at <= end}
                if label["file"] == member.name and inside:
                    delays.append(min(inside) - start)
                    alarms -= inside
            false_alarms += [(member.name, at) for at in alarms]
    print(f"lost GPUs: {len(delays)} of {len(labels)} found after {delays} s; "
          f"other alarms in {days:.0f} node-days: {false_alarms}")


if len(sys.argv) != 3:
    sys.exit(__doc__)
score_risk()
score_losses()
