#!/usr/bin/env python3
"""Check that every test that docs/dev/security.md names exists.

A reference has the form [test: `a`] or [tests: `a`, `b`], and may be wrapped.
The names are those of ctest in the build directory DROVER_BUILD.
"""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

REFERENCE = re.compile(r"\[test: `[^`]+`\]|\[tests: `[^`]+`(?:, `[^`]+`)+\]")


def list_tests(build):
    """Return the names of the tests in a build directory."""
    # In the build directory, ctest would overwrite the log of the current run.
    with tempfile.TemporaryDirectory() as directory:
        pathlib.Path(directory, "CTestTestfile.cmake").write_text(
            f"subdirs([==[{os.path.abspath(build)}]==])\n", encoding="utf-8")
        listing = subprocess.check_output(["ctest", "--show-only=json-v1"],
                                          cwd=directory)
    return {test["name"] for test in json.loads(listing)["tests"]}


def find_problems(text, tests):
    """Return a message for each reference that is malformed or unknown."""
    references = re.findall(r"\[[Tt]ests?\b[^\]]*\](?!\()",
                            " ".join(text.split()))
    if not references:
        return ["no test is named"]
    problems = [f"invalid reference {reference}: expected [test: `a`] or "
                "[tests: `a`, `b`]"
                for reference in references
                if not REFERENCE.fullmatch(reference)]
    names = set(re.findall(r"`([^`]+)`", " ".join(references)))
    return problems + [f"there is no test {name}"
                       for name in sorted(names - tests)]


def main():
    path = sys.argv[1] if len(sys.argv) > 1 else "docs/dev/security.md"
    text = pathlib.Path(path).read_text(encoding="utf-8")
    tests = list_tests(os.environ.get("DROVER_BUILD", "build/test"))
    return "\n".join(f"{path}: {problem}"
                     for problem in find_problems(text, tests)) or 0


if __name__ == "__main__":
    sys.exit(main())
