"""Turn the JUnit file of a run into counts and a list of reasons.

A test that cannot check something prints one of these lines, and then counts as
skipped.  It exits with status 77 if it checked nothing at all.

    SKIP: REASON     A tool or a permission is missing.  This is a failure in
                     a strict run, which must check everything.
    NOT RUN: REASON  The check does not apply to this hardware or build, or it
                     has already passed for the same inputs.

A test that reuses earlier results for a part of its work still passes:

    CACHED: REASON

A check of a known limit prints one of these, and the test continues:

    XFAIL: CHECK     It failed as expected.  If the rest of the test passes,
                     the test counts as an expected failure.
    XPASS: CHECK     It passed, and its limit depends on timing.  Any other
                     unexpected pass fails the test.
"""

import re
import textwrap
from dataclasses import dataclass, field
from pathlib import Path
from xml.etree import ElementTree

FAILURE = re.compile(r"(?<!X)FAIL|MISSED|ERROR|WARNING: \w+Sanitizer"
                     r"|runtime error|error:|^ +\d+\. \S+:\d+ +- ")
# A frame of a sanitizer's stack trace that is in drover's own source.
FRAME = re.compile(r"^ +#\d+ 0x\w+ in \S+ \w\S*:\d+$")
# CUnit prints the name of a case in front of what the case prints.
NOTE = re.compile(r"(?:^|\.\.\.)((?:SKIP|NOT RUN|CACHED): .*)", re.MULTILINE)
XFAIL = re.compile(r"^XFAIL: (.*)", re.MULTILINE)
XPASS = re.compile(r"^XPASS: (.*)", re.MULTILINE)
ILLEGAL_IN_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]")
REASONS_SHOWN = 5
FRAMES_SHOWN = 8


@dataclass
class Results:
    passed: list[str] = field(default_factory=list)
    skipped: list[str] = field(default_factory=list)
    # The lines to show for each test, by its name.
    failed: dict[str, list[str]] = field(default_factory=dict)
    notes: dict[str, list[str]] = field(default_factory=dict)
    expected_failures: dict[str, list[str]] = field(default_factory=dict)
    unexpected_passes: dict[str, list[str]] = field(default_factory=dict)

    def completed(self) -> set[str]:
        """Return the tests that passed, or failed only as expected."""
        return {*self.passed, *self.expected_failures}


def failure_reasons(output: str) -> list[str]:
    lines = [line[:400] for line in output.splitlines() if line.strip()]
    telling = [line for line in lines if FAILURE.search(line)]
    frames = [line for line in lines if FRAME.search(line)]
    return (telling[:REASONS_SHOWN] + frames[:FRAMES_SHOWN]
            or lines[-REASONS_SHOWN:])


def build_errors(log: Path) -> list[str]:
    """Return the lines of a build's log that say why it failed."""
    text = log.read_text(errors="replace") if log.exists() else ""
    errors = re.findall(r".*(?:error:|CMake Error|undefined ref).*", text)
    return errors[:REASONS_SHOWN] or ["see the output above"]


def add_case(results: Results, case: ElementTree.Element,
             strict: bool) -> None:
    name = case.get("name")
    output = case.findtext("system-out") or ""
    notes = NOTE.findall(output)
    missing = [note for note in notes if note.startswith("SKIP")]
    skip = case.find("skipped")
    # ctest also reports a program that it could not start as skipped.
    skipped = skip is not None and "SKIP_RETURN_CODE" in skip.get("message")

    if case.get("status") != "run" and not skipped:
        results.failed[name] = failure_reasons(output) or ["no output"]
    elif strict and (missing or skipped and not notes):
        results.failed[name] = [
            "skipped, but this run must check everything",
            *(missing or failure_reasons(output))]
    else:
        if skipped or any(not note.startswith("CACHED") for note in notes):
            results.skipped.append(name)
        elif checks := XFAIL.findall(output):
            results.expected_failures[name] = checks
        else:
            results.passed.append(name)
        if checks := XPASS.findall(output):
            results.unexpected_passes[name] = checks
        if notes:
            results.notes[name] = notes


def read(path: Path, strict: bool) -> Results:
    results = Results()
    if not path.exists():
        results.failed["ctest"] = ["it stopped before it wrote its results"]
        return results
    text = ILLEGAL_IN_XML.sub("?", path.read_text(errors="replace"))
    for case in ElementTree.fromstring(text).iter("testcase"):
        add_case(results, case, strict)
    return results


def print_section(title: str, entries: dict[str, list[str]]) -> None:
    if entries:
        print(f"\n== {title}")
    # One cause, such as a failed download, can affect many tests.
    groups: dict[tuple[str, ...], list[str]] = {}
    for name, lines in sorted(entries.items()):
        groups.setdefault(tuple(lines), []).append(name)
    for lines, names in groups.items():
        print(textwrap.fill(" ".join(names), 80, break_on_hyphens=False))
        for line in lines:
            print(f"\t{line}")


def closing_lines(results: Results) -> str:
    """Return the counts.  Other programs read the last line."""
    line = f"{len(results.passed)} passed, {len(results.failed)} failed"
    if results.skipped:
        line += f", {len(results.skipped)} skipped"
    if results.unexpected_passes:
        line = f"Unexpected passes: {len(results.unexpected_passes)}\n{line}"
    if results.expected_failures:
        line = f"Expected failures: {len(results.expected_failures)}\n{line}"
    return line
