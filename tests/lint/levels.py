#!/usr/bin/env python3
"""Check the feature levels in the tables against the last release.

A row that the last release lacks needs a level that this release does not
support.  Otherwise, a new leader would send it to members that cannot apply it.
"""

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

STATE = "lib/rules/cluster_state.h"
FAULTS = "include/drover/tables/faults.def"
# Each pattern captures the name of a row and its level.
TABLES = {
    "include/drover/tables/entries.def": r"^ENTRY\((\w+), \d+, (\d+),",
    FAULTS: r"^FAULT_SINCE\((\w+), (\d+)\)",
    "include/drover/tables/strategies.def":
        r"^STRATEGY_EFFECT\((\w+),[\w\s,]*,\s+(\d+)\)",
}


def read_released(path: str) -> str:
    """Return the file that matches a pathspec in the last release."""
    release = Path("tests/releases").read_text().split()[-1]
    return subprocess.run(
        ["git", "grep", "-h", "--no-line-number", "^", release, "--", path],
        check=True, text=True, capture_output=True).stdout


def newest_level(header: str) -> int:
    return int(re.findall(r"^#define FEATURE_NEWEST\s+(\d+)", header, re.M)[0])


def read_levels(path: str, text: str) -> dict[str, int]:
    rows = re.findall(TABLES[path], text, re.M)
    if path == FAULTS:
        # Only a class that the last release lacks needs a level.
        names = re.findall(r"^FAULT\((\w+),", text, re.M)
        rows = [(name, 0) for name in names] + rows
    if not rows:
        sys.exit(f"{path}: found no levels")
    return {name: int(level) for name, level in rows}


def check_levels(root: Path) -> Iterator[str]:
    """Yield the mistakes in the source tree under root."""
    try:
        released = newest_level(read_released("*/rules/cluster_state.h"))
    except (subprocess.CalledProcessError, FileNotFoundError):
        print("SKIP: the feature levels need the git history")
        return
    newest = newest_level((root / STATE).read_text())
    for path in TABLES:
        before = read_levels(path, read_released(path))
        for name, level in read_levels(path, (root / path).read_text()).items():
            if name in before:
                if level != before[name] and (path != FAULTS or level != 0):
                    yield (f"{path}: {name} was released with the feature "
                           f"level {before[name]}, which must not change")
            elif level <= released:
                yield (f"{path}: {name} is new, so it needs a feature level "
                       f"above {released}, which is released")
            elif level > newest:
                yield (f"{path}: {name} has the feature level {level}; raise "
                       f"FEATURE_NEWEST in {STATE}")


def check_previous_release() -> Iterator[str]:
    """Yield a mistake if the script's copy of RELEASE_PREVIOUS differs."""
    script = Path("packaging/upgrade-service")
    previous = re.findall(r'^#define RELEASE_PREVIOUS\s+"(.*)"',
                          Path("store/releases.h").read_text(), re.M)
    if re.findall(r"\d+\.\d+\.\d+", script.read_text()) != previous:
        yield f"{script}: the version must be RELEASE_PREVIOUS"


if __name__ == "__main__":
    sys.exit("\n".join([*check_levels(Path(".")),
                        *check_previous_release()]) or 0)
