"""Cross-validate the anomaly threshold by file, for detect-data.sh --cross.

Each file is scored with the threshold that the other files select.  For NAB,
that is the threshold with the best score.  The other sets share the lowest
threshold that keeps each of them within FALSE_PER_DAY.  The baseline, a
z-score, gets a threshold in the same way, but separately for each set.
"""
import collections
import subprocess
import sys

import numpy as np
import score

THRESHOLDS = [0.7, 0.8, 0.9, 1, 1.1, 1.5]
SIGMAS = [3, 4, 5, 6, 8, 10, 12, 15, 20, 25, 30, 40, 60, 100, 1000]
FALSE_PER_DAY = 0.5
NAB_FALSE_COST = 0.11


def drover_alarms(file, threshold):
    lines = subprocess.check_output(
        [sys.argv[1], "--scores", "--bar", str(threshold), file]).splitlines()
    return np.array([line.endswith(b",1") for line in lines[1:]])


def z_scores(values):
    """Return each row's largest z-score against all earlier rows."""
    values = values - values[0]
    count = np.arange(1, len(values))[:, None]
    mean = np.cumsum(values, 0)[:-1] / count
    variance = np.cumsum(values ** 2, 0)[:-1] / count - mean ** 2
    spread = np.sqrt(np.where(variance > 0, variance, np.inf))
    return np.r_[0, (np.abs(values[1:] - mean) / spread).max(1)]


def after_calm_hour(times, high):
    """Keep the alarms that follow an hour without one, as drover does."""
    rows = np.flatnonzero(high)
    alarms = np.zeros(len(times), bool)
    alarms[rows[np.diff(times[rows], prepend=-np.inf) > 3600]] = True
    return alarms


def nab_tally(times, events, alarms):
    windows = sorted(tuple(np.argmax(times == t) for t in e) for e in events)
    worth, window = score.nab_parts(len(times), windows)
    rows = np.flatnonzero(alarms)
    rows = rows[rows >= min(int(0.15 * len(times)), 750)]
    found, first = np.unique(window[rows], return_index=True)
    points = (1 + worth[rows[first[found >= 0]]]).sum()
    points += NAB_FALSE_COST * worth[rows[window[rows] < 0]].sum()
    return points, 2 * len(windows), 0, 1


def tally(entry, times, events, alarms):
    """Return the points won, the points possible, false alarms and days."""
    if entry["dataset"] == "NAB":
        return nab_tally(times, events, alarms)
    labels = np.zeros(len(times), int)
    for start, end in events:
        labels[(times >= start) & (times <= end)] = 1
    scored = times >= float(entry["eval_from"])
    prepared = score.ev_prep(
        labels[scored], float(entry["interval_s"]), alarms[scored] * 1.0)
    result = score.ev_at([prepared], 0.5)
    return (result["hit"], result["events"], result["false_alarms"],
            prepared["days"])


def select(totals):
    """Return the index of a threshold, given the totals of each set."""
    if "NAB" in totals:
        return np.argmax(totals["NAB"][:, 0])
    allowed = np.all([total[:, 2] <= FALSE_PER_DAY * total[:, 3]
                      for total in totals.values()], 0)
    return np.argmax(allowed) if allowed.any() else len(allowed) - 1


def cross_validate(tallies, name, group):
    totals = {other: np.sum(tallies[other], 0) for other in group}
    chosen = [select({**totals, name: totals[name] - file})
              for file in tallies[name]]
    return chosen, sum(file[i] for file, i in zip(tallies[name], chosen))


def describe(name, total):
    if name == "NAB":
        return f"score {100 * total[0] / total[1]:.1f}"
    return (f"recall {total[0] / total[1]:.2f}, "
            f"{total[2] / total[3]:.2f} false alarms a day")


def main():
    manifest, labels = score.load_root(".")
    drover = collections.defaultdict(list)
    baseline = collections.defaultdict(list)
    for file, entry in manifest.items():
        table = np.loadtxt(file, delimiter=",", skiprows=1)
        times, z = table[:, 0], z_scores(table[:, 1:])
        events = [(float(row["start"]), float(row["end"]))
                  for row in labels.get(file, [])]
        drover[entry["dataset"]].append(np.array([
            tally(entry, times, events, drover_alarms(file, threshold))
            for threshold in THRESHOLDS]))
        baseline[entry["dataset"]].append(np.array([
            tally(entry, times, events, after_calm_hour(times, z > sigmas))
            for sigmas in SIGMAS]))
    for name, files in drover.items():
        for threshold, total in zip(THRESHOLDS, np.sum(files, 0)):
            print(f"{name} at {threshold}: {describe(name, total)}")
        group = [name] if name == "NAB" else drover.keys() - {"NAB"}
        chosen, total = cross_validate(drover, name, group)
        counts = dict(collections.Counter(THRESHOLDS[i] for i in chosen))
        print(f"{name} cross-validated: {describe(name, total)}; {counts}")
        _, total = cross_validate(baseline, name, [name])
        print(f"{name} baseline: {describe(name, total)}")


if __name__ == "__main__":
    main()
