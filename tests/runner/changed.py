"""Find the tests that a change can affect.

A module is a folder with a CMakeLists.txt.  A test program is affected if it
links code of a changed module, which the build graph tells.  Scripts drive
whole programs, so tests/modules assigns them to modules by their labels.
"""

import subprocess
from fnmatch import fnmatch
from pathlib import Path, PurePath

from catalog import SOURCE, Test, build_directory

MODULES = SOURCE / "tests" / "modules"


class GitError(Exception):
    pass


def git(*arguments: str) -> list[str]:
    """Run a git command that was given -z, and return what it lists."""
    result = subprocess.run(["git", *arguments], cwd=SOURCE, text=True,
                            capture_output=True, check=False)
    if result.returncode != 0:
        raise GitError(result.stderr.strip().splitlines()[0])
    return [name for name in result.stdout.split("\0") if name]


def files_since(commit: str) -> list[str]:
    """Return the files that differ between a commit and the working tree."""
    return sorted(
        git("diff", "-z", "--name-only", "--no-renames", commit, "--") +
        git("ls-files", "-z", "--others", "--exclude-standard"))


def module_of(file: str) -> PurePath:
    return next(folder for folder in PurePath(file).parents
                if (SOURCE / folder / "CMakeLists.txt").exists())


def linked_modules(ninja_file: Path) -> dict[Path, set[PurePath]]:
    """Return the modules that each program of a build is linked from."""
    programs = {}
    for line in ninja_file.read_text().splitlines():
        target, _, inputs = line.partition(": C_EXECUTABLE_LINKER")
        if not inputs:
            continue
        programs[ninja_file.parent / target.split()[1]] = {
            PurePath(word.partition("/CMakeFiles/")[0])
            if word.endswith(".o") else PurePath(word).parent
            for word in inputs.partition("||")[0].split()[1:]
            if word.endswith((".o", ".a"))}
    return programs


def read_rows() -> list[list[str]]:
    return [line.split() for line in MODULES.read_text().splitlines()
            if line.strip() and not line.startswith("#")]


def patterns_for(files: list[str]) -> set[str]:
    """Return the labels and test names that tests/modules gives the files."""
    rows = read_rows()
    return {pattern for file in files for pattern in
            next(row[1:] for row in rows if fnmatch(file, row[0]))}


def matches(test: Test, pattern: str) -> bool:
    return pattern in test.labels or fnmatch(test.name, pattern)


def is_edited(test: Test, files: list[str]) -> bool:
    """Return whether the script of a test is itself among the files."""
    return any(str(SOURCE / file) in test.command for file in files)


def affected(tests: list[Test], files: list[str]) -> list[Test]:
    patterns = patterns_for(files)
    modules = {module_of(file) for file in files}
    programs = {}
    for preset in {test.preset for test in tests}:
        programs.update(
            linked_modules(build_directory(preset) / "build.ninja"))
    return [
        test for test in tests
        if is_edited(test, files)
        or modules & programs.get(Path(test.command[0]), set())
        or any(matches(test, pattern) for pattern in patterns)]
