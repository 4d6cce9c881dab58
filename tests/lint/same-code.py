#!/usr/bin/env python3
"""same-code.py [--wording] OLD [NEW]: check that a change leaves C code alone.

Compares the C files of commit OLD with those of commit NEW, or with the
working tree.  Only comments and white space may differ.  With --wording,
identifiers may also be renamed consistently, and strings may be reworded.
Prints each file that differs in another way, and then exits with status 1.
"""

import subprocess
import sys
from pathlib import Path

from c_tokens import outline, tokenize

SOURCE = Path(__file__).resolve().parents[2]


def git(*arguments: str) -> str:
    return subprocess.run(("git", *arguments), check=True, text=True,
                          cwd=SOURCE, stdout=subprocess.PIPE).stdout


def read(commit: str | None, name: str) -> str:
    if commit is None:
        return (SOURCE / name).read_text()
    return git("show", f"{commit}:{name}")


def main(wording: bool, commits: list[str]) -> int:
    reduce = outline if wording else tokenize
    new = commits[1] if len(commits) > 1 else None
    changes = git("diff", "--name-status", "-M20%", *commits, "--",
                  "*.c", "*.h", "*.def").splitlines()
    different = 0
    for status, *names in (line.split("\t") for line in changes):
        if status in "AD" or (reduce(read(commits[0], names[0])) !=
                              reduce(read(new, names[-1]))):
            print(f"{names[-1]}: the code has changed")
            different += 1
    print(f"{len(changes)} files compared, {different} with changed code")
    return 1 if different else 0


if __name__ == "__main__":
    words = sys.argv[1:]
    option = words[:1] == ["--wording"]
    if len(words[option:]) not in (1, 2) or words[-1].startswith("-"):
        sys.exit("usage: tests/lint/same-code.py [--wording] OLD [NEW]")
    try:
        sys.exit(main(option, words[option:]))
    except subprocess.CalledProcessError as error:
        sys.exit(error.returncode)
