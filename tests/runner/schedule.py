"""Run the tests of several builds under one ctest, packed by CPU need.

ctest starts tests in order of COST while the sum of their PROCESSORS stays
within its job limit.  Here the cost is the measured elapsed time, and a core
counts as SHARES processors, so that many tests that mostly wait can share it.
Those tests leave gaps, which the tests with the label "background" fill.
"""

import math
import os
import shutil
import subprocess
import sys
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from catalog import SOURCE, Test, build_directory

TIMINGS = SOURCE / "tests" / "timings"
# Each reservation is rounded up, so coarser shares would leave the cores idle.
SHARES = 100

# A test that waits also has bursts of work, such as starting its daemons.
MINIMUM_SHARES = 10

# A background test may get no CPU time until all other tests have finished.
BACKGROUND_DELAY_S = 7200

# With scheduler autogroups, a nice value counts only within its session, so the
# test's session needs one too.
LOWEST_PRIORITY = ["sh", "-c", "echo 19 2>/dev/null >/proc/self/autogroup; "
                   'exec nice -n 19 "$@"', "sh"]

# Tests beyond either limit are labelled "long".
LONG_ELAPSED_S = 30
LONG_CPU_S = 4

SANITIZER_OPTIONS = [
    f"LSAN_OPTIONS=suppressions={SOURCE}/tests/leaks.supp"
    ":print_suppressions=0",
    f"TSAN_OPTIONS=suppressions={SOURCE}/tests/races.supp",
    "UBSAN_OPTIONS=print_stacktrace=1",
]

TIMINGS_HEADER = """\
# Elapsed and CPU seconds of each test that takes a second or more, on two
# cores.  tests/run schedules by this table, and --record rewrites it.
# A test of the last release may have been measured with an earlier one.
"""


@dataclass
class Timing:
    elapsed: float
    cpu: float


def read_timings() -> dict[str, Timing]:
    timings = {}
    for line in TIMINGS.read_text().splitlines():
        if line and not line.startswith("#"):
            name, elapsed, cpu = line.split()
            timings[name] = Timing(float(elapsed), float(cpu))
    return timings


def record_timings(measured: dict[str, Timing], known: set[str],
                   required: set[str]) -> None:
    """Store new measurements, and forget the tests that no longer exist.

    A test that takes less than a second gets a line only if it is required.
    """
    timings = {name: timing for name, timing in read_timings().items()
               if name in known}
    timings.update(measured)
    TIMINGS.write_text(TIMINGS_HEADER + "".join(
        f"{name} {timing.elapsed:.0f} {timing.cpu:.1f}\n"
        for name, timing in sorted(timings.items())
        if timing.elapsed >= 1 or name in required))


def is_long(timing: Timing | None) -> bool:
    return timing is not None and (timing.elapsed > LONG_ELAPSED_S or
                                   timing.cpu > LONG_CPU_S)


def shares(test: Test, timing: Timing | None, slowdown: float = 1) -> int:
    """Return the part of a core to reserve for a test; see speed.py."""
    if "background" in test.labels:
        return 1
    if "cpu" in test.labels:
        return SHARES
    if timing is None:
        return SHARES // 2
    need = math.ceil(SHARES * slowdown * timing.cpu / max(timing.elapsed, 1))
    return min(max(need, round(slowdown * MINIMUM_SHARES)), SHARES)


@cache
def isolation() -> list[str]:
    """Return the command that gives a test its own process ids, if allowed.

    Process ids wrap around within a minute of a parallel run, so a signal for
    a process that has exited could hit another test.
    """
    # After Ctrl-C, unshare must outlive the cleanup of the test.
    command = ["env", "--ignore-signal=INT",
               "unshare", "--pid", "--fork", "--kill-child", "--mount-proc"]
    trial = subprocess.run([*command, "true"], stderr=subprocess.DEVNULL,
                           check=False)
    return command if trial.returncode == 0 else []


def quote(value: object) -> str:
    if isinstance(value, list):
        value = ";".join(value)
    return f"[==[{value}]==]"


def describe(test: Test, timing: Timing | None, directory: Path,
             slowdown: float) -> str:
    """Return the lines of CTestTestfile.cmake for one test."""
    background = "background" in test.labels
    command = [str(build_directory("test") / "tests" / "measure"),
               str(directory / "times" / test.name),
               *(LOWEST_PRIORITY if background else []), *test.command]
    command = test.wrapper + isolation() + command
    properties = {
        "TIMEOUT": 300,
        **test.properties,
        "SKIP_RETURN_CODE": 77,
        "COST": timing.elapsed if timing else 0.5,
        "PROCESSORS": shares(test, timing, slowdown),
    }
    properties["ENVIRONMENT"] = [
        *SANITIZER_OPTIONS, *properties.get("ENVIRONMENT", [])]
    properties["TIMEOUT"] = int(properties["TIMEOUT"])
    if background:
        properties["TIMEOUT"] += BACKGROUND_DELAY_S
        # Start it before any other test.
        properties["COST"] += BACKGROUND_DELAY_S
    pairs = " ".join(f"{key} {quote(value)}"
                     for key, value in properties.items())
    return (f"add_test({quote(test.name)} {' '.join(map(quote, command))})\n"
            f"set_tests_properties({quote(test.name)} PROPERTIES {pairs})\n")


def run(tests: list[Test], directory: Path, slowdown: float) -> None:
    """Run the tests.  The results go to results.xml in the directory."""
    timings = read_timings()
    shutil.rmtree(directory, ignore_errors=True)
    (directory / "times").mkdir(parents=True)
    (directory / "CTestTestfile.cmake").write_text("".join(
        describe(test, timings.get(test.name), directory, slowdown)
        for test in tests))
    limit = len(os.sched_getaffinity(0)) * SHARES
    with subprocess.Popen(
            ["ctest", "-j", str(limit), "--output-on-failure",
             "--output-junit", "results.xml",
             "--test-output-size-passed", "1000000",
             "--test-output-size-failed", "1000000"],
            cwd=directory, stdout=subprocess.PIPE, errors="replace") as ctest:
        for line in ctest.stdout:
            if line.strip() and not line.lstrip().startswith("Start "):
                sys.stdout.write(line)
                sys.stdout.flush()


def measured(directory: Path) -> dict[str, Timing]:
    """Return the times that the last run in the directory measured."""
    return {path.name: Timing(*map(float, path.read_text().split()))
            for path in (directory / "times").iterdir()
            if path.stat().st_size > 0}
