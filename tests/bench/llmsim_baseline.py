#!/usr/bin/env python3
"""llmsim_baseline.py detect|predict|both FILE...

Apply common alerting rules to simulated nodes, as a baseline for drover's
detectors, and print the result in the format of score.py.  "detect" uses fixed
thresholds.  "predict" extrapolates a least-squares line through the last ten
minutes, like predict_linear() in Prometheus.  "both" prints the alarms of both
in the format of "detect".  Each condition must hold for one minute.
"""
import sys

import numpy as np

STEP_S = 10
WINDOW = 60
HOLD = 6
# The column, limit and horizon in seconds of each predicted failure.
LIMITS = {
    "disk_full": ("disk_used_pct", 95, 7200),
    "host_oom": ("mem_used_pct", 97, 1800),
    "vram_oom": ("gpu_mem_pct", 98, 900),
    "thermal": ("gpu_temp_c", 88, 900),
}


def held(condition):
    return np.convolve(condition, np.ones(HOLD))[:len(condition)] == HOLD


def detect(node):
    conditions = [node[column] >= limit
                  for column, limit, _ in LIMITS.values()]
    conditions += [np.isnan(node["cpu_util"]), node["hb_miss"] >= 5,
                   node["gpu_clock_mhz"] == 0, node["queue_len"] >= 1,
                   (node["tokens_s"] == 0) & (node["active_seqs"] >= 1)]
    return np.any([held(condition) for condition in conditions], 0)


def predict(node, column, limit, horizon_s):
    values = node[column]
    x = STEP_S * (np.arange(WINDOW) - (WINDOW - 1) / 2)
    weights = 1 / WINDOW + x / (x @ x) * (x[-1] + horizon_s)
    forecast = np.r_[np.zeros(WINDOW - 1),
                     np.correlate(values, weights, "valid")]
    return held(forecast >= limit)


def main(mode, files):
    print("file,timestamp," + ("kind,prob" if mode == "predict" else
                               "score,alarm"))
    for name in files:
        with open(name) as file:
            columns = file.readline().strip().split(",")
            node = dict(zip(columns, np.array(
                [[float(field or "nan") for field in line.strip().split(",")]
                 for line in file]).T))
        times = node["timestamp"].astype(int)
        warnings = {kind: predict(node, *rule)
                    for kind, rule in LIMITS.items()}
        if mode == "predict":
            for kind, active in warnings.items():
                for i in np.flatnonzero(np.diff(np.r_[0, active])):
                    print(name, times[i], kind, int(active[i]), sep=",")
            continue
        alarms = detect(node)
        if mode == "both":
            alarms |= np.any(list(warnings.values()), 0)
        for time, alarm in zip(times.tolist(), alarms.tolist()):
            print("%s,%d,%d,%d" % (name, time, alarm, alarm))


if __name__ == "__main__":
    if len(sys.argv) < 3 or sys.argv[1] not in ("detect", "predict", "both"):
        sys.exit("usage: " + __doc__.splitlines()[0])
    main(sys.argv[1], sys.argv[2:])
