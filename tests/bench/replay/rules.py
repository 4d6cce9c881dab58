#!/usr/bin/env python3
"""Show what each optional rule of lib/schedule/rules.def achieves.

rules.py effects [RULE...]  Print the largest loss and gain in each simulation
                            if a rule is switched off.  Join rules with commas
                            to switch them off together.
rules.py tests              Check that each rule's unit test fails without it.
rules.py workloads          Check that each rule's workload suffers without it.

DROVER_BUILD names the build directory, build/test by default.  DROVER_TRACE
names a trace for bench-replay-virtual, which otherwise generates one.
"""
import functools
import json
import math
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Dict, List, NamedTuple, Tuple

SOURCE = Path(__file__).resolve().parents[3]
SCHEDULE = SOURCE / "lib/schedule"
BUILD = Path(os.environ.get("DROVER_BUILD", SOURCE / "build/test"))
BENCHMARKS = {
    "bench-replay-virtual": [os.environ.get("DROVER_TRACE", "--smoke")],
    "bench-replay-cpu": [],
    "bench-replay-chats": [],
    "bench-replay-floor": ["1", "50"],
    "bench-schedule": [],
}
# Other figures depend on the machine, or on which requests were refused.
COMPARED = re.compile(r"goodput$|good answers|streaming$|mean latency$|"
                      r"geometric mean$|below the floor$")
# A workload needs a rule if it loses this many points or percent without it.
LOSS_MIN = 2


class Rule(NamedTuple):
    name: str
    constants: str
    program: str
    case: str


def read_rules() -> List[Rule]:
    text = (SCHEDULE / "rules.def").read_text()
    rows = re.findall(r'^RULE\((\w+),' + r'\s+"([^"]*)",' * 3, text, re.M)
    if len(rows) != len(re.findall(r"^RULE\(", text, re.M)):
        sys.exit("rules.def: expected a name and four strings in each row")
    return [Rule(*row) for row in rows]


def run(command: List[str], off: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run(command, capture_output=True, text=True,
                          env={**os.environ, "DROVER_TEST_RULES_OFF": off})


@functools.lru_cache(maxsize=None)
def measure(program: str, off: str) -> Dict[str, Tuple[float, str]]:
    """Return the value and the unit of each figure."""
    result = run([str(BUILD / "bench" / program), *BENCHMARKS[program]], off)
    if not result.stdout:
        sys.exit(f"{program}: {result.stderr.strip()}")
    figures = re.findall(r'"name": ?(".*?"), ?"value": ?([\d.e+]+), ?'
                         r'"unit": ?(".*?")', result.stdout)
    return {json.loads(name): (float(value), json.loads(unit))
            for name, value, unit in figures
            if COMPARED.search(json.loads(name))}


def losses(program: str, off: str) -> Dict[str, float]:
    """Return each figure's loss, in points for shares and else in percent."""
    result = {}
    for name, (value, unit) in measure(program, "").items():
        without = measure(program, off).get(name, (math.nan, unit))[0]
        change = 100 * (without - value) / (1 if unit == "share" else value)
        lower_is_better = unit == "ms" or re.search("^mean time|floor$", name)
        result[name] = change if lower_is_better else -change
    return result


def print_effects(names: List[str]) -> None:
    for off in names:
        print(f"without {off}:")
        for program in BENCHMARKS:
            loss = losses(program, off)
            worst = max(loss, key=loss.__getitem__)
            if any(loss.values()):
                print(f"  {program:21} mean loss "
                      f"{sum(loss.values()) / len(loss):5.1f}, gain up to "
                      f"{max(0, -min(loss.values())):4.1f}, loss up to "
                      f"{max(0, loss[worst]):4.1f} ({worst})", flush=True)


def check_constants(rule: Rule) -> List[str]:
    code = "".join(path.read_text() for path in SCHEDULE.glob("*.[ch]"))
    return [f"{name} is not defined" for name in rule.constants.split()
            if not re.search(rf"^#define {name}\s", code, re.M)]


def check_test(rule: Rule) -> List[str]:
    command = [str(BUILD / "tests" / f"test-{rule.program}"), rule.case]
    if run(command, "").returncode != 0:
        return [f'{rule.program} "{rule.case}" fails with the rule']
    if run(command, rule.name).returncode != 1:
        return [f'{rule.program} "{rule.case}" does not fail without it']
    return []


def check_workload(rule: Rule) -> List[str]:
    loss = losses(rule.program, rule.name).get(rule.case)
    if loss is None:
        return [f'{rule.program} has no figure "{rule.case}"']
    if not loss >= LOSS_MIN:
        return [f'"{rule.case}" loses only {loss:.1f} without it']
    return []


def main(arguments: List[str]) -> int:
    rules = read_rules()
    if arguments[:1] == ["effects"]:
        print_effects(arguments[1:] or [rule.name for rule in rules])
        return 0
    if arguments not in (["tests"], ["workloads"]):
        sys.exit("usage: rules.py effects [RULE...] | tests | workloads")
    status = 0
    for rule in rules:
        problems = check_constants(rule)
        if rule.program in BENCHMARKS and arguments == ["workloads"]:
            problems += check_workload(rule)
        elif rule.program not in BENCHMARKS and arguments == ["tests"]:
            problems += check_test(rule)
        for problem in problems:
            print(f"{rule.name}: {problem}")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
