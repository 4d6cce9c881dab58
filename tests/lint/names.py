#!/usr/bin/env python3
"""Check that no external name is defined in two files of the product.

A duplicate makes a search ambiguous, and with static libraries the linker
silently takes the first definition that it finds.  The check relies on the
house style, in which the name of a function starts a line.
"""
import collections
import re
import subprocess
import sys

# Each program has its own main(), and chooses one series_rrd() at link time.
ALLOWED = {"main", "series_rrd"}
FUNCTION = re.compile(r"^(?!static\b)[a-z].*[\w*]\n([a-z_]\w*)\(", re.M)
VARIABLE = re.compile(
    r"^(?!static\b|extern\b|typedef\b|(?:struct|enum|union) \w+;)"
    r"[a-z][\w \t*]*[ \t*](\w+)(?:\[[^\n=]*\])*(?: =|;)", re.M)


def main():
    paths = subprocess.check_output(["tests/lint/files", "*.c"], text=True)
    files = collections.defaultdict(set)
    for path in paths.split():
        if path.startswith(("tests/", "tools/", "examples/")):
            continue
        with open(path, encoding="utf-8") as source:
            text = source.read()
        for name in FUNCTION.findall(text) + VARIABLE.findall(text):
            files[name].add(path)
    if "main" not in files:
        return "FAIL: found no definitions"
    return "\n".join(
        f"{name} is defined in {' and '.join(sorted(where))}"
        for name, where in sorted(files.items())
        if len(where) > 1 and name not in ALLOWED) or 0


if __name__ == "__main__":
    sys.exit(main())
