"""Choose the tests to run from the mode, names, labels or changed files."""

from difflib import get_close_matches
from fnmatch import fnmatch

import changed
from catalog import Test, in_mode


class UsageError(Exception):
    pass


def has_name(test: Test, pattern: str) -> bool:
    return any(fnmatch(name, pattern) for name in test.names())


def check_names(tests: list[Test], names: list[str],
                labels: list[str]) -> None:
    for name in names:
        if not any(has_name(test, name) for test in tests):
            similar = get_close_matches(name, [test.name for test in tests])
            raise UsageError(
                f'no test is named "{name}"; ' +
                (f'similar names: {", ".join(similar)}' if similar else
                 "see tests/run --long --list"))
    known = {"asan", "tsan", "fuzz"}.union(*(test.labels for test in tests))
    for label in labels:
        if label not in known:
            raise UsageError(f'no test has the label "{label}"; the labels '
                             f'are {", ".join(sorted(known))}')


def by_name(tests: list[Test], mode: str, names: list[str],
            labels: list[str]) -> list[Test]:
    """Return the tests of the mode that match a name and a label.

    Names and labels include long tests unless the mode is "quick", and a test
    that is named in full runs in any mode.
    """
    check_names(tests, names, labels)
    if mode == "default" and (names or labels):
        mode = "long"
    if mode == "long" and "soak" in labels:
        mode = "nightly"
    selected = [
        test for test in tests
        if (not names or any(has_name(test, name) for name in names))
        and (not labels or test.labels & set(labels))
        and (in_mode(test, mode, frozenset(labels))
             or test.names() & set(names))]
    if not selected:
        raise UsageError(f"no test of --{mode} matches; try --all or "
                         "--nightly, or give the full name")
    return selected


def by_change(tests: list[Test], mode: str,
              files: list[str]) -> tuple[list[Test], dict[str, int]]:
    """Return the affected tests, and how many more each slower mode has."""
    selected, others = [], {"long": 0, "all": 0, "nightly": 0}
    for test in changed.affected(tests, files):
        always = "incremental" in test.labels or changed.is_edited(test, files)
        if in_mode(test, mode) or always and in_mode(test, "long"):
            selected.append(test)
        elif "soak" not in test.labels:
            others[next(m for m in others if in_mode(test, m))] += 1
    return selected, others
