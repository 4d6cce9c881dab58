#!/usr/bin/env python3
"""llmsim_healthy.py DIRECTORY FIRST_SEED NODES DAYS

Write one file in the format of llmsim for each node.  Nothing fails on them.
Each node follows a daily load cycle, pulls and loads models, and rotates its
logs.  Most also run builds or nightly backups, and some have stray errors.  A
job that would use more than CEILING of a resource is not started, so every
warning about these nodes is false.
"""
import os
import sys

import numpy as np

STEP_S = 10
DAY = 86400 // STEP_S
START = 1700006400
CEILING = 90


class Node:
    def __init__(self, seed, days):
        self.random = np.random.default_rng(seed)
        self.rows = days * DAY
        self.time = np.arange(self.rows)
        self.disk_mb = 1000 * self.scale(250, 4000)
        self.cpus = round(self.scale(4, 64))
        self.disk = self.constant(self.between(15, 75))
        self.memory = self.constant(self.between(10, 55))
        self.cpu = self.constant(2)
        self.blocked = self.constant(0)
        self.network = self.constant(0.05)
        self.loading = self.constant(0)

    def between(self, low, high):
        return self.random.uniform(low, high)

    def scale(self, low, high):
        """Return a log-uniform random number."""
        return np.exp(self.between(np.log(low), np.log(high)))

    def constant(self, value):
        return np.full(self.rows, float(value))

    def noise(self, deviation, memory_s=1):
        white = self.lag(self.random.normal(size=self.rows), memory_s)
        return deviation * white / white.std()

    def jitter(self, deviation, memory_s=1):
        return np.exp(self.noise(deviation, memory_s))

    def lag(self, values, seconds):
        """Apply an exponential moving average."""
        weights = np.exp(-np.arange(0, 6 * seconds, STEP_S) / seconds)
        padded = np.r_[np.full(len(weights) - 1, values[0]), values]
        return np.convolve(padded, weights / weights.sum(), "valid")

    def starts(self, per_day):
        count = self.random.poisson(per_day * self.rows / DAY)
        return np.sort(self.random.integers(0, self.rows, count))

    def ramp(self, start, seconds):
        return np.clip((self.time - start) * STEP_S / seconds, 0, 1)

    def during(self, start, seconds):
        return (self.time >= start) & (self.time < start + seconds / STEP_S)

    @staticmethod
    def claim(resource, amount):
        fits = (resource + amount).max() <= CEILING
        if fits:
            resource += amount
        return fits

    def store(self, start, seconds, megabytes, kept_s):
        """Write a file at a varying speed, and delete it later."""
        speed = self.during(start, seconds) * self.jitter(0.3, 60)
        return self.claim(self.disk, speed.cumsum() / speed.sum() *
                          self.during(start, seconds + kept_s) *
                          100 * megabytes / self.disk_mb)

    def rotate_logs(self):
        period = self.random.choice([DAY // 24, DAY // 4, DAY])
        self.disk += (self.time % period / DAY * 100 *
                      self.scale(50, 10000) / self.disk_mb)

    def pull_models(self):
        for start in self.starts(self.scale(0.3, 3)):
            megabytes, speed = self.scale(1000, 70000), self.scale(10, 110)
            seconds = megabytes / speed
            if self.store(start, seconds, megabytes, self.scale(3600, 4e5)):
                self.network += speed * self.during(start, seconds)
                self.blocked += self.during(start, seconds)

    def build(self):
        for start in self.starts(self.scale(0.5, 6)):
            seconds = self.scale(120, 2400)
            running = self.during(start, seconds)
            use = (self.scale(3, 35) * running * self.jitter(0.15, 60) *
                   self.ramp(start, seconds * self.scale(0.05, 1)))
            if self.store(start, seconds, self.scale(500, 30000),
                          self.scale(60, 86400)) and \
                    self.claim(self.memory, use):
                self.cpu += self.between(40, 150) * running

    def back_up(self):
        megabytes, speed = self.scale(5000, 150000), self.scale(20, 200)
        seconds, upload_s = megabytes / speed, megabytes / 100
        for start in range(self.random.integers(DAY), self.rows, DAY):
            if self.store(start, seconds, megabytes, upload_s):
                self.cpu += 150 / self.cpus * self.during(start, seconds)
                self.blocked += 3 * self.during(start, seconds + upload_s)
                self.network += 100 * self.during(start + seconds / STEP_S,
                                                  upload_s)

    def load_models(self):
        """Return the GPU memory of models, which replace or join others."""
        used = self.constant(self.between(20, 70))
        for start in self.starts(self.scale(2, 30)):
            size, seconds = self.between(10, 80), self.scale(5, 180)
            kept = used[start] if used[start] + size <= 82 else 2
            used[start:] = (kept + size * self.ramp(start, seconds))[start:]
            self.loading += self.during(start, seconds)
            self.claim(self.memory, self.scale(1, 25) *
                       self.ramp(start, seconds) *
                       self.during(start, seconds + self.scale(10, 7200)))
        return used

    def demand(self):
        """Return the share of the backend's capacity that is in use."""
        cycle = np.sin(2 * np.pi * (self.time / DAY + self.between(0, 1)))
        work = (self.between(0.15, 0.35) * self.jitter(0.15, 900) *
                np.maximum(1 + self.between(0.5, 1.3) * cycle, 0))
        for start in self.starts(self.scale(1, 8)):
            work += self.lag(self.between(0.1, 0.4) * self.during(
                start, self.scale(60, 3600)), self.scale(10, 120))
        return np.minimum(work, 0.9)

    def errors(self, bursts_per_day):
        rate = self.random.poisson(self.scale(1e-4, 0.05), self.rows) * 1.0
        for start in self.starts(bursts_per_day):
            rate += self.scale(2, 100) * self.during(start,
                                                     self.scale(10, 120))
        return rate / STEP_S * (self.between(0, 1) < 0.5)

    def backend(self, work):
        slots = self.scale(2, 40)
        active = np.round(slots * work * self.jitter(0.15))
        slower = 1 + self.between(0.1, 0.6) * work
        tpot = self.scale(10, 60) * slower * self.jitter(0.05)
        return {
            "active_seqs": active, "tokens_s": 1000 * active / tpot,
            "req_rate": 5 * active / tpot, "tpot_ms": tpot,
            "ttft_p50_ms": self.scale(80, 2000) * slower *
            self.jitter(0.15) * self.jitter(0.15, 600) *
            (1 + 5 * self.loading),
            "queue_len": np.maximum(active - np.ceil(slots), 0),
            "kv_pct": 5 + 80 * self.lag(work, 20),
            "err_rate": self.constant(0),
        }

    def gpu(self, work):
        busy = np.minimum(work * self.jitter(0.1), 1)
        cool, hot = self.between(28, 45), self.between(60, 82)
        return {
            "gpu_util": 100 * busy, "gpu_power_w": 50 + 300 * busy,
            "gpu_mem_pct": self.load_models() +
            self.between(0, 8) * self.lag(work, 20),
            "gpu_temp_c": np.round(self.noise(0.4) + self.lag(
                cool + (hot - cool) * busy, self.scale(20, 150))),
            "gpu_clock_mhz": self.constant(1755),
            "ecc_corr_rate": self.errors(0.5),
            "pcie_replay": self.errors(0.5), "xid_count": self.constant(0),
        }

    def host(self, work):
        cpu = self.cpu + 20 * work
        queueing = self.network / 50 + np.maximum(cpu / 100 - 0.8, 0)
        return {
            "cpu_util": np.minimum(cpu * self.jitter(0.1), 100),
            "load1": self.lag((self.cpus * cpu / 100 + self.blocked) *
                              self.jitter(0.2), 60),
            "mem_used_pct": self.memory + 3 * work +
            self.noise(self.scale(0.05, 0.7), 120),
            "psi_mem": 0.05 * self.jitter(0.5), "disk_used_pct": self.disk,
            "net_rx_mb": (self.network + work) * self.jitter(0.1),
            "net_tx_mb": (0.05 + work) * self.jitter(0.1),
            "net_err_rate": self.errors(0.5), "link_flaps": self.constant(0),
            "net_drop_rate": self.network / 100 * self.jitter(1),
            "tcp_retrans": (self.scale(0.01, 1) + self.network / 30) *
            self.jitter(0.4),
            "hb_rtt_ms": (self.scale(0.1, 3) + queueing) * self.jitter(0.2),
            "hb_miss": self.constant(0),
        }

    def columns(self):
        self.rotate_logs()
        if self.between(0, 1) < 0.6:
            self.back_up()
        self.pull_models()
        if self.between(0, 1) < 0.6:
            self.build()
        work = self.demand()
        return {"timestamp": START + STEP_S * self.time, **self.gpu(work),
                **self.backend(work), **self.host(work)}


def main(directory, first_seed, nodes, days):
    os.makedirs(directory, exist_ok=True)
    for seed in range(first_seed, first_seed + nodes):
        columns = Node(seed, days).columns()
        np.savetxt("%s/healthy_%04d.csv" % (directory, seed),
                   np.column_stack(list(columns.values())),
                   ["%d"] + ["%.4g"] * (len(columns) - 1), ",",
                   header=",".join(columns), comments="")


if __name__ == "__main__":
    if len(sys.argv) != 5 or not all(map(str.isdigit, sys.argv[2:])):
        sys.exit("usage: " + __doc__.splitlines()[0])
    main(sys.argv[1], *map(int, sys.argv[2:]))
