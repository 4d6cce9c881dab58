"""The engine process of a mock; engine.py starts it."""
import ctypes
import json
import math
import os
import select
import signal
import sys
import time

KV_TOKENS = 1 << 20
CHUNK_TOKENS = 512
CHUNK_SECONDS = 0.25
STEP_SECONDS = 0.05
PR_SET_PDEATHSIG = 1
PR_SET_NAME = 15
libc = ctypes.CDLL(None)


def set_title(name, arguments):
    """Replace the process name and command line, as setproctitle(3) does."""
    with open("/proc/self/stat") as stat:
        start, end = map(int, stat.read().rpartition(")")[2].split()[45:47])
    title = "\0".join(arguments).encode()[:end - start - 1]
    ctypes.memmove(start, title.ljust(end - start, b"\0"), end - start)
    libc.prctl(PR_SET_NAME, name.encode())


class Scheduler:
    """The engine process.  It reads commands from standard input and writes
    the result of each step to standard output, as lines of JSON."""

    def __init__(self, settings):
        self.settings = settings
        self.waiting = []
        self.running = []
        self.fault = "none"
        self.input = b""
        self.changed = False

    def read_commands(self, timeout):
        if not select.select([0], [], [], timeout)[0]:
            return
        data = os.read(0, 65536)
        if not data:
            sys.exit(0)
        *lines, self.input = (self.input + data).split(b"\n")
        for command in map(json.loads, lines):
            self.changed = True
            if "fault" in command:
                self.fault = command["fault"]
            elif "abort" in command:
                for jobs in self.waiting, self.running:
                    jobs[:] = [job for job in jobs
                               if job["id"] != command["abort"]]
            else:
                self.waiting.append(command)

    def is_prefilling(self):
        return any(job["chunks"] > 0 for job in self.running)

    def admit(self, now):
        """A long prompt uses up the token budget of each step."""
        while self.waiting and not self.is_prefilling() and \
                len(self.running) < self.settings["slots"]:
            job = self.waiting.pop(0)
            job.update(made=0, kv=0, due=now + CHUNK_SECONDS)
            self.running.append(job)

    def advance(self, job, now, result):
        if job["chunks"] > 0:
            if now < job["due"]:
                return
            job["chunks"] -= 1
            job["kv"] += CHUNK_TOKENS
            job["due"] = now + CHUNK_SECONDS
            result["prefilled"] += CHUNK_TOKENS
            return
        if job["made"] == 0:
            job["kv"] += job["prompt"]
            job["due"] = now
            result["prefilled"] += job["prompt"]
        elif self.settings["prefills_first"] and self.is_prefilling():
            job["due"] = now
            return
        while job["made"] < job["tokens"] and job["due"] <= now:
            result["decoded"] += job["made"] > 0
            result["tokens"].append(job["id"])
            job["made"] += 1
            job["kv"] += 1
            job["due"] += job["interval"]

    def kv_usage(self):
        size = self.settings["kv_block"]
        blocks = sum(math.ceil(job["kv"] / size) for job in self.running)
        return blocks * size / KV_TOKENS

    def step(self):
        now = time.monotonic()
        result = {"tokens": [], "prefilled": 0, "decoded": 0}
        self.admit(now)
        for job in self.running:
            self.advance(job, now, result)
        self.running = [job for job in self.running
                        if job["made"] < job["tokens"]]
        result.update(running=len(self.running), waiting=len(self.waiting),
                      kv=self.kv_usage())
        print(json.dumps(result), flush=True)
        self.changed = False

    def run(self):
        spins_idle = self.settings["spins_idle"] and self.settings["cpu"] > 0
        while True:
            began = time.monotonic()
            if self.fault == "none" and \
                    (self.changed or self.running or self.waiting):
                self.step()
            busy = self.running or self.waiting or spins_idle
            if self.fault == "deadlock" or (self.fault == "none" and not busy):
                self.read_commands(None)
                continue
            percent = self.settings["spin" if self.fault == "spin" else "cpu"]
            until = time.process_time() + STEP_SECONDS * percent / 100
            while time.process_time() < until:
                pass
            self.read_commands(max(0, began + STEP_SECONDS - time.monotonic()))


def main():
    settings = json.loads(sys.argv[1])
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    set_title(settings["title"][0], settings["title"])
    print("ready", flush=True)
    Scheduler(settings).run()


if __name__ == "__main__":
    main()
