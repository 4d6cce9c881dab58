#!/usr/bin/env python3
"""The trials of systemd-campaign.sh.

repair-trial.py run SEED NUMBER FAILURES
    Run one trial in a test machine, and print its result as JSON.  This
    deletes drover's state.  FAILURES lists names, or is empty for all.
repair-trial.py report
    Summarize the results on standard input.
"""
import http.client
import json
import os
import random
import signal
import statistics
import subprocess
import sys
import threading
import time
from pathlib import Path

# "A+B" injects B soon after A has been repaired.  The unit of a killed server
# has Restart=always, and that of a dead one does not.
FAILURES = """killed-server dead-server frozen-server start-limit killed-runner
    frozen-runner hung-runner frozen-server+frozen-server
    dead-server+dead-server hung-runner+hung-runner frozen-server+dead-server
    dead-server+frozen-runner""".split()
GAPS_S = (0, 1, 2, 4, 8)
INTERVAL_S = 1
LIMIT_S = 120
SHORT_S = 40
MEAN_GOAL_S = 30
# The client continues for this long after the first response.
TAIL_S = 3
STEP_MS = 30
HANG_MS = 9000000

PACE = Path("/srv/pace")
REACHED = Path("/tmp/pace-reached")
BROKEN = Path("/srv/broken")
DROP_IN = Path("/etc/systemd/system/ollama.service.d/trial.conf")


def shell(command):
    return subprocess.run(command, shell=True, text=True,
                          stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL).stdout


def wait_for(what, condition, pause_s=0.5):
    end = time.monotonic() + LIMIT_S
    while not condition():
        if time.monotonic() > end:
            sys.exit(f"timed out waiting for {what}")
        time.sleep(pause_s)


class Request(threading.Thread):
    """A chat through the router, without retries."""

    def __init__(self, tokens=3, stream=False):
        super().__init__(daemon=True)
        self.body = json.dumps({
            "model": "tiny", "stream": stream,
            "messages": [{"role": "user", "content": "Hi"}],
            "options": {"num_predict": tokens, "temperature": 0}})
        self.has_output = False
        self.served_at = None
        self.error = "no response"
        self.start()

    def run(self):
        router = http.client.HTTPConnection("127.0.0.1", 11435,
                                            timeout=LIMIT_S)
        try:
            router.request("POST", "/api/chat", self.body)
            response = router.getresponse()
            self.error = f"status {response.status}"
            if response.status != 200:
                return
            self.error = "incomplete"
            for line in filter(bytes.strip, response):
                self.has_output = True
                part = json.loads(line)
                if part.get("done") and "error" not in part:
                    self.served_at = time.monotonic()
        except (OSError, ValueError, http.client.HTTPException) as error:
            self.error = type(error).__name__
        finally:
            router.close()

    def is_served(self):
        self.join(LIMIT_S)
        return self.served_at is not None


def knows_owner():
    backends = json.loads(shell("droverctl -j backends") or "{}")
    return any(one["repair"] == "unit" and one["models_loaded"] == 1
               for one in backends.get("backends", []))


def reset_machine(names):
    """Start both services anew, so that the trial has a full repair budget."""
    lines = ["[Service]", "Environment=LD_PRELOAD=/srv/share/real-pace.so "
             f"PACE={PACE} PACE_REACHED={REACHED}"]
    if "dead-server" in names:
        lines += ["Restart=no"]
    if "start-limit" in names:
        lines += ["RestartSec=100ms", f"ExecStartPre=test ! -e {BROKEN}",
                  "[Unit]", "StartLimitIntervalSec=1h", "StartLimitBurst=3"]
    DROP_IN.parent.mkdir(exist_ok=True)
    DROP_IN.write_text("\n".join(lines) + "\n")
    shell("systemctl stop droverd; systemctl kill -s KILL ollama;"
          "systemctl stop ollama; rm -rf /var/lib/drover/*;"
          "systemctl daemon-reload; systemctl reset-failed;"
          "systemctl start ollama droverd")
    wait_for("a response", lambda: Request().is_served())
    wait_for("the server's owner", knows_owner)


def set_pace(delay_ms):
    draft = PACE.with_suffix(".new")
    with open(draft, "w") as file:
        file.truncate(delay_ms)
    draft.rename(PACE)


def start_stream():
    set_pace(STEP_MS)
    stream = Request(200, stream=True)
    wait_for("output", lambda: stream.has_output or not stream.is_alive(),
             0.02)
    return stream


def inject(name, is_busy):
    """Cause the failure, and return the request that it hit, or None."""
    running = start_stream() if is_busy else None
    server = int(shell("systemctl show -P MainPID ollama"))
    if server == 0:
        sys.exit("the server is not running")
    if name == "hung-runner":
        set_pace(HANG_MS)
        # Let a step that has already read the previous pace finish.
        time.sleep(0.1)
        if not is_busy:
            REACHED.unlink(missing_ok=True)
            running = Request()
        wait_for("the hang", REACHED.exists, 0.02)
    else:
        if name == "start-limit":
            BROKEN.touch()
        victims = [server] if not name.endswith("-runner") else [
            int(pid) for pid in shell(f"pgrep -P {server}").split()]
        if not victims:
            sys.exit("the server has no runner")
        for pid in victims:
            os.kill(pid, signal.SIGSTOP if name.startswith("frozen")
                    else signal.SIGKILL)
    PACE.unlink(missing_ok=True)
    if name == "start-limit":
        wait_for("the start limit", lambda: shell(
            "systemctl is-failed ollama") == "failed\n", 0.2)
        BROKEN.unlink()
    return running


def measure_outage(name, is_busy, delay_s, tail_s):
    running = inject(name, is_busy)
    began = time.monotonic()
    time.sleep(delay_s)
    requests, served_at = [], None
    while time.monotonic() < (served_at + tail_s if served_at else
                              began + LIMIT_S):
        requests.append(Request())
        time.sleep(INTERVAL_S)
        served_at = min((one.served_at for one in requests if one.served_at),
                        default=None)
    lost = [one.error for one in requests if not one.is_served()]
    return {"seconds": served_at and served_at - began,
            "sent": len(requests), "lost": lost,
            "failure": name, "running_served": running and running.is_served()}


def choose_trial(seed, number, failures):
    """Deal the failures in shuffled rounds that alternate their load."""
    turn, place = divmod(number - 1, len(failures))
    busy = random.Random(seed).sample(failures, len(failures) // 2)
    order = random.Random(f"{seed} {turn}").sample(failures, len(failures))
    return order[place], (order[place] in busy) == (turn % 2 == 0)


def list_plans():
    plans = json.loads(shell("droverctl -j plans --ended") or "{}")
    return ", ".join(f"{one['strategy']} {one['state']}"
                     for one in plans.get("plans", []))


def run_trial(seed, number, failures):
    if not Path("/srv/share/real-pace.so").exists():
        sys.exit("a trial runs only in a machine of systemd-campaign.sh")
    failure, is_busy = choose_trial(seed, number, failures or FAILURES)
    chance = random.Random(f"{seed} trial {number}")
    names, outages = failure.split("+"), []
    reset_machine(names)
    time.sleep(chance.uniform(2, 5))
    for left, name in zip(reversed(range(len(names))), names):
        outages.append(measure_outage(name, is_busy, chance.random(),
                                      0 if left else TAIL_S))
        if outages[-1]["seconds"] is None:
            break
        time.sleep(chance.choice(GAPS_S) if left else 0)
    print(json.dumps(outages))
    results = "; ".join(
        (f"{one['seconds']:.1f} s" if one["seconds"] else "NOT REPAIRED") +
        f", lost {len(one['lost'])} of {one['sent']}" +
        "".join(f" [{error}]" for error in sorted(set(one["lost"])))
        for one in outages)
    sys.stderr.write(f"{number} {failure} {'busy' if is_busy else 'idle'}: "
                     f"{results} ({list_plans() or 'no plan'})\n")


def print_losses(title, outages):
    print(f"new requests lost in {len(outages)} {title}:",
          sum(len(one["lost"]) for one in outages), "of",
          sum(one["sent"] for one in outages))


def report():
    trials = [json.loads(line) for line in sys.stdin]
    outages = [one for trial in trials for one in trial]
    repaired = sum(all(one["seconds"] for one in trial) for trial in trials)
    times = [one["seconds"] for one in outages if one["seconds"]]
    short = [one for one in outages if (one["seconds"] or LIMIT_S) < SHORT_S]
    running = [one["running_served"] for one in outages
               if one["running_served"] is not None]
    print(f"repaired within {LIMIT_S} s: {repaired} of {len(trials)} trials",
          f"({repaired / len(trials):.1%})")
    if times:
        print(f"time until a request is served, in {len(times)} outages:",
              f"mean {statistics.mean(times):.1f} s,",
              f"median {statistics.median(times):.1f} s,",
              f"longest {max(times):.1f} s")
    print_losses(f"outages under {SHORT_S} s", short)
    print_losses("longer outages",
                 [one for one in outages if one not in short])
    print(f"running requests completed: {sum(running)} of {len(running)}")
    # The only suspect of a hang is never replayed on the same server.
    innocent = [one["running_served"] for one in outages
                if one["running_served"] is not None and
                one["failure"] != "hung-runner"]
    print("without the only suspects of hangs:",
          f"{sum(innocent)} of {len(innocent)}")
    return 100 * repaired >= 95 * len(trials) and \
        statistics.mean(times) < MEAN_GOAL_S and all(innocent) and \
        not any(one["lost"] for one in short)


if __name__ == "__main__":
    if sys.argv[1:] == ["report"]:
        sys.exit(0 if report() else 1)
    if len(sys.argv) != 5 or sys.argv[1] != "run":
        sys.exit(__doc__)
    run_trial(sys.argv[2], int(sys.argv[3]), sys.argv[4].split())
