"""The tests of each build, as CMake registered them, and which of them run."""

import json
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]

# The labels that select the tests of a build with a sanitizer.  The build
# "test" runs all of its tests.
SANITIZED = {
    "asan": {"unit", "asan"},
    "tsan": {"tsan"},
    "fuzz": {"fuzz"},
}

# The labels that each mode leaves out.
EXCLUDED = {
    "quick": {"long", "nightly"},
    "default": {"long", "nightly", "bench", "root"},
    "long": {"nightly", "bench", "root"},
    "all": {"nightly"},
    "nightly": {"soak"},
    "sample": set(),
}

# The label that a mode requires.
REQUIRED = {"quick": "unit", "nightly": "nightly", "sample": "sample"}


@dataclass
class Test:
    name: str
    preset: str
    command: list[str]
    properties: dict
    labels: set[str] = field(default_factory=set)
    # A command that gets the whole measured command as its arguments.
    wrapper: list[str] = field(default_factory=list)

    def names(self) -> set[str]:
        """Return its name, and the name of the same test in other builds."""
        return {self.name, self.name.removeprefix(f"{self.preset}-")}


def build_directory(preset: str) -> Path:
    return SOURCE / "build" / preset


def load(preset: str) -> list[Test]:
    """Return the tests of a finished build.

    A test of a sanitized build has the preset in front of its name, so that
    the tests of all builds can share one schedule.
    """
    listing = subprocess.run(
        ["ctest", "--show-only=json-v1"], cwd=build_directory(preset),
        check=True, stdout=subprocess.PIPE).stdout
    tests = []
    for entry in json.loads(listing)["tests"]:
        properties = {p["name"]: p["value"] for p in entry["properties"]}
        labels = set(properties.pop("LABELS", []))
        name = entry["name"]
        if preset in SANITIZED:
            if not labels & SANITIZED[preset]:
                continue
            if not name.startswith(f"{preset}-"):
                name = f"{preset}-{name}"
        # ctest omits the command if the program was not built.
        command = entry.get("command", [f"{name}-was-not-built"])
        tests.append(Test(name, preset, command, properties, labels))
    return tests


def in_mode(test: Test, mode: str, wanted: frozenset = frozenset()) -> bool:
    """Return whether a mode runs the test.  It excludes no wanted label."""
    if mode in REQUIRED and REQUIRED[mode] not in test.labels:
        return False
    if mode == "all" and "sample" in test.labels:
        return True
    return not test.labels & (EXCLUDED[mode] - wanted)
