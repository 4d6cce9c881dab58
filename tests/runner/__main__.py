"""Select, run and report tests.  tests/run calls this after it has built."""

import argparse
import os
import sys
import time

import catalog
import changed
import journal
import report
import sample
import schedule
import selection
import speed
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
    parser.add_argument("--seed", required=True)
    parser.add_argument("--turn", type=int, default=sample.read_turn())
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--tags", action="store_true",
                        help="print the selected names and their labels")
    parser.add_argument("--record", action="store_true")
    parser.add_argument("--resume", action="store_true")
    parser.add_argument("names", nargs="*")
    return parser.parse_args()


def load_tests(presets: list[str], seed: str, turn: int) -> list[Test]:
    timings = schedule.read_timings()
    tests = [test for preset in presets for test in catalog.load(preset)]
    for test in tests:
        if schedule.is_long(timings.get(test.name)):
            test.labels.add("long")
    sample.apply_turn(tests, timings, turn)
    sample.apply_seed(tests, seed)
    return tests


def select(tests: list[Test], options: argparse.Namespace) -> list[Test]:
    if not options.since:
        return selection.by_name(tests, options.mode, options.names,
                                 options.label)
    files = changed.files_since(options.since)
    # The slow linters check only these files.
    os.environ["DROVER_CHANGED"] = "\n".join(files)
    if not files:
        print(f"Nothing has changed since {options.since}.  To test the last "
              "commit, use --since HEAD~1.", file=sys.stderr)
        sys.exit(0)
    selected, others = selection.by_change(tests, options.mode, files)
    print(f"Changed files: {len(files)}.  Affected tests: {len(selected)}"
          + "".join(f"; {count} more with --{mode}"
                    for mode, count in others.items() if count) + ".",
          file=sys.stderr)
    return selected


def run(tests: list[Test], options: argparse.Namespace) -> report.Results:
    if not tests:
        return report.Results()
    print("\n== tests", flush=True)
    if options.mode == "nightly":
        directory = journal.locate(options.seed)
        replayed = journal.attach(tests, directory, options.resume)
        print(f"{replayed} of {len(tests)} results come from an earlier run.  "
              f"The output of each test is in {directory}.", flush=True)
    start = time.monotonic()
    schedule.run(tests, RUN_DIRECTORY, speed.read_slowdown())
    options.phase.append(("tests", round(time.monotonic() - start)))
    return report.read(RUN_DIRECTORY / "results.xml",
                       strict=options.mode in ("all", "nightly", "sample"))


def complete_timings(results: report.Results) -> dict[str, schedule.Timing]:
    """Return the times of the tests that passed without leaving work out."""
    complete = results.completed() - results.notes.keys()
    return {name: timing
            for name, timing in schedule.measured(RUN_DIRECTORY).items()
            if name in complete}


def record(results: report.Results, tests: list[Test],
           presets: list[str]) -> None:
    absent = tuple(f"{preset}-" for preset in catalog.SANITIZED
                   if preset not in presets)
    known = {test.name for test in tests} | {
        name for name in schedule.read_timings() if name.startswith(absent)}
    measured = complete_timings(results)
    schedule.record_timings(measured, known,
                            {test.name for test in sample.nightly(tests)})
    print(f"Recorded the times of {len(measured)} tests in tests/timings.")


def main() -> int:
    options = parse_arguments()
    tests = load_tests(options.preset, options.seed, options.turn)
    try:
        selected = select(tests, options) if tests else []
    except (selection.UsageError, changed.GitError) as error:
        print(f"tests/run: {error}", file=sys.stderr)
        return EX_USAGE
    if options.tags:
        print(*sorted({tag for test in selected
                       for tag in test.names() | test.labels}))
        return 0
    if options.list and not options.broken:
        for test in selected:
            print(test.name)
        return 0
    results = run(selected, options)
    if options.record and selected:
        record(results, tests, options.preset)
    if selected:
        speed.record_slowdown(complete_timings(results),
                              schedule.read_timings())
    for step in options.broken:
        results.failed[step] = report.build_errors(
            SOURCE / "build" / f"{step.removeprefix('build ')}.log")

    report.print_section("what was not checked", results.notes)
    report.print_section("what failed as expected", results.expected_failures)
    report.print_section("what passed despite a known limit",
                         results.unexpected_passes)
    report.print_section("what failed, and why", results.failed)
    if selected and options.mode in ("all", "sample"):
        print("\n== nightly sample")
        print(sample.describe(tests, schedule.read_timings(), options.turn))
    total = sum(int(seconds) for _, seconds in options.phase)
    print(f"\n== total, after {total} s")
    for name, seconds in options.phase:
        print(f"{seconds:>6} s  {name}")
    if any(test.labels & {"nightly", "fuzz"} for test in selected):
        print(f"To repeat this run's choices, use --seed {options.seed}.")
    if not results.completed() and not results.failed:
        print("No test passed, so this run does not count as a success.")
    print(report.closing_lines(results))
    return 1 if results.failed or not results.completed() else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        print("\ntests/run: interrupted", file=sys.stderr)
        sys.exit(130)
    except BrokenPipeError:
        os._exit(0)
