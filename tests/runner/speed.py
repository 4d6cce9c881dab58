"""Remember how much slower this machine is than that of tests/timings.

A test needs a larger share of a slower core.  Without this correction, a slow
machine runs as many tests at once as a fast one, and starves their daemons.
"""

import contextlib
import os
import statistics
from pathlib import Path

from schedule import Timing

# Fewer or shorter tests say too little about the machine.
MINIMUM_TESTS = 20
MINIMUM_CPU_S = 1
# Slower tests also last longer, so a larger factor leaves the cores idle.
MAXIMUM_SLOWDOWN = 2.0
# The first run on a machine keeps this margin.
UNKNOWN_SLOWDOWN = 1.15


def cache_file() -> Path:
    cache = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(cache) / "drover-tests" / "slowdown"


def read_slowdown() -> float:
    """Return the factor that an earlier run measured, and at least 1."""
    try:
        slowdown = float(cache_file().read_text())
    except (OSError, ValueError):
        return UNKNOWN_SLOWDOWN
    return min(slowdown, MAXIMUM_SLOWDOWN) if slowdown > 1 else 1.0


def record_slowdown(measured: dict[str, Timing],
                    timings: dict[str, Timing]) -> None:
    """Store the median ratio of the measured to the listed CPU times."""
    ratios = [measured[name].cpu / timing.cpu
              for name, timing in timings.items()
              if name in measured and timing.cpu >= MINIMUM_CPU_S]
    if len(ratios) < MINIMUM_TESTS:
        return
    with contextlib.suppress(OSError):
        cache_file().parent.mkdir(parents=True, exist_ok=True)
        cache_file().write_text(f"{statistics.median(ratios):.2f}\n")
