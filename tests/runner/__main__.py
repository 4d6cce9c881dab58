"""Select, run and report tests.  tests/run calls this after it has built."""

import argparse
import os
import sys
import time
from fnmatch import fnmatch

import catalog
import changed
import report
import schedule
from catalog import SOURCE, Test

RUN_DIRECTORY = SOURCE / "build" / "run"
EX_USAGE = 64


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/runner")
    parser.add_argument("--mode", choices=catalog.EXCLUDED, required=True)
    parser.add_argument("--preset", action="append", default=[])
    parser.add_argument("--broken", action="append", default=[],
                        help="a step that failed before the tests")
    parser.add_argument("--phase", action="append", nargs=2, default=[],
                        metavar=("NAME", "SECONDS"))
    parser.add_argument("--label", action="append", default=[])
    parser.add_argument("--since", metavar="COMMIT")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--record", action="store_true")
    parser.add_argument("names", nargs="*")
    return parser.parse_args()


def refuse(message: str) -> None:
    print(f"tests/run: {message}", file=sys.stderr)
    sys.exit(EX_USAGE)


def load_tests(presets: list[str]) -> list[Test]:
    timings = schedule.read_timings()
    tests = [test for preset in presets for test in catalog.load(preset)]
    for test in tests:
        if schedule.is_long(timings.get(test.name)):
            test.labels.add("long")
    return tests


def select_named(tests: list[Test], names: list[str]) -> list[Test]:
    for name in names:
        if not any(fnmatch(test.name, name) for test in tests):
            refuse(f'no test is named "{name}"; see tests/run --all --list')
    return [test for test in tests
            if any(fnmatch(test.name, name) for name in names)]


def select_labelled(tests: list[Test], labels: list[str]) -> list[Test]:
    known = set().union(*(test.labels for test in tests))
    for label in labels:
        if label not in known:
            refuse(f'no test has the label "{label}"; the labels are '
                   f'{", ".join(sorted(known))}')
    return [test for test in tests if test.labels & set(labels)
            and ("nightly" not in test.labels or "nightly" in labels)]


def select_changed(tests: list[Test], commit: str, mode: str) -> list[Test]:
    try:
        files = changed.files_since(commit)
    except changed.GitError as error:
        refuse(f"cannot find the changed files: {error}")
    # The slow linters check only these files.
    os.environ["DROVER_CHANGED"] = "\n".join(files)
    affected = changed.affected(tests, files)
    selected = [
        test for test in affected
        if catalog.in_mode(test, mode) or "nightly" not in test.labels
        and ("incremental" in test.labels or changed.is_edited(test, files))]
    longer = [test for test in affected
              if test not in selected and catalog.in_mode(test, "long")]
    print(f"Changed files: {len(files)}.  Affected tests: {len(selected)}"
          + (f", and {len(longer)} more with --long." if longer else "."),
          file=sys.stderr)
    return selected


def select(tests: list[Test], options: argparse.Namespace) -> list[Test]:
    if options.names:
        return select_named(tests, options.names)
    if options.label:
        return select_labelled(tests, options.label)
    if options.since:
        return select_changed(tests, options.since, options.mode)
    return [test for test in tests if catalog.in_mode(test, options.mode)]


def run(tests: list[Test], options: argparse.Namespace) -> report.Results:
    if not tests:
        return report.Results()
    print("\n== tests", flush=True)
    start = time.monotonic()
    schedule.run(tests, RUN_DIRECTORY)
    options.phase.append(("tests", round(time.monotonic() - start)))
    return report.read(RUN_DIRECTORY / "results.xml",
                       strict=options.mode in ("all", "nightly"))


def record(results: report.Results, tests: list[Test],
           presets: list[str]) -> None:
    """Store the times of the tests that passed without leaving work out."""
    absent = tuple(f"{preset}-" for preset in catalog.SANITIZED
                   if preset not in presets)
    known = {test.name for test in tests} | {
        name for name in schedule.read_timings() if name.startswith(absent)}
    schedule.record_timings(
        {name: timing
         for name, timing in schedule.measured(RUN_DIRECTORY).items()
         if name in results.passed and name not in results.notes}, known)


def main() -> int:
    options = parse_arguments()
    tests = load_tests(options.preset)
    selected = select(tests, options) if tests else []
    if options.list and not options.broken:
        for test in selected:
            print(test.name)
        return 0
    results = run(selected, options)
    if options.record and selected:
        record(results, tests, options.preset)
    for step in options.broken:
        results.failed[step] = ["see above"]

    report.print_section("what was not checked", results.notes)
    report.print_section("what failed, and why", results.failed)
    total = sum(int(seconds) for _, seconds in options.phase)
    print(f"\n== total, after {total} s")
    for name, seconds in options.phase:
        print(f"{seconds:>6} s  {name}")
    print(report.closing_line(results))
    return 1 if results.failed or not results.passed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
    except BrokenPipeError:
        os._exit(0)
