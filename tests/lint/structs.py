#!/usr/bin/env python3
"""Check that no struct of the product has more than 50 direct members.

Members that a table generates are not counted.  They include the columns of
the published rows, whose layout is part of libdrover's ABI.
"""
import re
import subprocess
import sys

MEMBERS_MAX = 50
IGNORED = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'"""
                     r"|^#(?:\\\n|[^\n])*", re.S | re.M)
STRUCT = re.compile(r"\bstruct (\w+ )?\{")
PUNCTUATION = re.compile(r"[{}();,]")
EXAMPLE = """struct outer {
    int a, *b;  /* a comment; with, punctuation */
#define COLUMN(name, type) \\
    type name;
    void (*c)(int, int);
    struct inner { char e, f[2]; } d;
};"""


def count_members(text, start):
    """Count the declarators of the struct whose body starts there."""
    count = depth = 0
    for match in PUNCTUATION.finditer(text, start):
        if match[0] in "{(":
            depth += 1
        elif match[0] in "})":
            depth -= 1
        elif depth == 0:
            count += 1
        if depth < 0:
            break
    return count


def list_structs(source):
    text = IGNORED.sub("", source)
    return [((match[1] or "(unnamed)").strip(),
             count_members(text, match.end()))
            for match in STRUCT.finditer(text)]


def main():
    assert list_structs(EXAMPLE) == [("outer", 4), ("inner", 2)]
    paths = subprocess.check_output(["tests/lint/files", "*.c", "*.h"],
                                    text=True)
    errors = []
    for path in paths.split():
        if path.startswith("tests/"):
            continue
        with open(path, encoding="utf-8") as source:
            errors += [f"{path}: struct {name} has {count} members; the limit "
                       f"is {MEMBERS_MAX}"
                       for name, count in list_structs(source.read())
                       if count > MEMBERS_MAX]
    return "\n".join(errors) or 0


if __name__ == "__main__":
    sys.exit(main())
