#!/usr/bin/env python3
"""Check the examples in docs/dev/extending.md, and the names in the guides.

usage: examples.py [--apply HEADING...]

The examples are applied to a copy of the sources.  They must compile, use no
number, key or feature level that is taken, make no banned call, and move no
published column.  With --apply, the examples under the given headings are
applied to the source tree instead.
"""
import collections
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from banned import find_violations
from levels import check_levels

PAGE = Path("docs/dev/extending.md")
GUIDES = (PAGE, Path("docs/dev/architecture.md"))
SOURCES = ("console", "daemon", "include", "lib", "shm", "store", "text")
TABLES = Path("include/drover/tables")
# The values that must be unique within a table.
UNIQUE = (
    ("faults.def", "number", r"^FAULT\(\w+, (\d+),"),
    ("strategies.def", "number", r"^STRATEGY\(\w+, (\d+),"),
    ("screens.def", "key", r"^SCREEN\(.*, ('.'),"),
    ("verbs.def", "name", r'^VERB\(\w+, ("[^"]*")'),
    ("resources.def", "path", r'^RESOURCE\((\w+, "[^"]*")'),
)
ROW_SIZES = """#include <drover/rows.h>
#include <drover/segment.h>
#define TABLE(name, ...) _Static_assert(sizeof(struct drover_##name##_row) <= \
    DROVER_ROW_BYTES_MAX, "the " #name " row is too large");
#include <drover/tables/tables.def>
"""

Edit = collections.namedtuple("Edit", "heading path old new")


def read_edits():
    for section in PAGE.read_text().split("\n## ")[1:]:
        heading = section.partition("\n")[0]
        for block in re.findall(r"^```diff\n(.*?)^```", section, re.S | re.M):
            for hunk in re.split(r"^\+\+\+ ", block, flags=re.M)[1:]:
                path, *lines = hunk.splitlines(keepends=True)
                old = "".join(line[1:] for line in lines if line[0] != "+")
                new = "".join(line[1:] for line in lines if line[0] != "-")
                yield Edit(heading, Path(path.strip()), old, new)


def apply_edit(root, edit):
    file = root / edit.path
    text = file.read_text() if file.exists() else ""
    if not edit.old:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text + edit.new)
    elif text.count(edit.old) == 1:
        file.write_text(text.replace(edit.old, edit.new))
    else:
        sys.exit(f'{PAGE}: "{edit.heading}": expected these lines exactly once '
                 f"in {edit.path}:\n{edit.old}")


def check_unique(root):
    for table, what, pattern in UNIQUE:
        values = re.findall(pattern, (root / TABLES / table).read_text(), re.M)
        if not values:
            yield f"{table}: found no rows"
        for value, count in collections.Counter(values).items():
            if count > 1:
                yield f"{PAGE}: the {what} {value} is taken in {table}"


def list_columns(root, compiler):
    """Map the name of each row's struct to the declarations of its columns."""
    text = subprocess.check_output(
        [compiler, "-E", "-P", "-Iinclude", "include/drover/rows.h"], cwd=root,
        text=True)
    return {name: "".join(body.split()) for name, body in
            re.findall(r"struct (drover_\w+_row) \{(.*?)\}", text, re.S)}


def check_rows(root, compiler):
    after = list_columns(root, compiler)
    for name, columns in list_columns(".", compiler).items():
        if not after[name].startswith(columns):
            yield f"{PAGE}: an example moves a column of struct {name}"
    (root / "sizes.c").write_text(ROW_SIZES)
    yield from check_syntax(root, [compiler, "-Iinclude"], "sizes.c")


def read_commands(root):
    """Map each source file and directory to a command that compiles in root."""
    build, tree = os.environ["DROVER_BUILD"], os.getcwd()
    commands = {}
    for entry in json.loads(Path(build, "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        path = Path(os.path.relpath(entry["file"]))
        commands[path] = commands[path.parent] = [
            word if build in word else word.replace(tree, str(root))
            for word in words[:words.index("-o")]]
    return commands


def check_syntax(root, command, path):
    if subprocess.run([*command, "-fsyntax-only", path], cwd=root).returncode:
        yield f"{PAGE}: {path} does not compile with the examples"


def list_affected(edits, texts):
    """Return the edited C files, and those that include an edited table."""
    affected = {edit.path for edit in edits}
    tables = "|".join(path.name for path in affected if path.suffix == ".def")
    pattern = re.compile(rf'#include .*[/"]({tables})')
    affected |= {path for path, text in texts.items() if pattern.search(text)}
    return sorted(path for path in affected if path.suffix == ".c")


def check_references(texts):
    """Check that each cited `function()` and `path/to/file` exists."""
    names = {name for text in texts.values()
             for name in re.findall(r"\b(\w+)\(", text)}
    paths = subprocess.check_output(["tests/lint/files"], text=True).split()
    listing = "".join(f"/{path}/\n" for path in [*paths, *texts])
    for guide in GUIDES:
        text = guide.read_text()
        for name in set(re.findall(r"`(\w+)\(\)`", text)) - names:
            yield f"{guide}: there is no function {name}()"
        for path in re.findall(r"`(\w[\w/.-]*\.(?:c|h|def|sh|py|in|txt))`",
                               text):
            if f"/{path}/" not in listing:
                yield f"{guide}: there is no file {path}"


def check_examples(root, edits):
    for directory in SOURCES:
        shutil.copytree(directory, root / directory)
    for edit in edits:
        apply_edit(root, edit)
    texts = {path.relative_to(root): path.read_text()
             for path in root.rglob("*.[ch]")}
    commands = read_commands(root)
    yield from check_unique(root)
    yield from (f"{PAGE}: {mistake}" for mistake in check_levels(root))
    for edit in edits:
        if edit.path.suffix in (".c", ".h"):
            for _, code, rule in find_violations(str(edit.path), edit.new):
                yield f'{PAGE}: "{edit.heading}": {code}: {rule.remedy}'
    yield from check_rows(root, commands[Path("lib")][0])
    yield from check_references(texts)
    for path in list_affected(edits, texts):
        command = commands.get(path) or commands[path.parent]
        yield from check_syntax(root, command, path)


def apply_examples(edits, headings):
    known = sorted({edit.heading for edit in edits})
    for heading in set(headings) - set(known):
        sys.exit(f'invalid heading "{heading}": expected ' + ", ".join(known))
    for edit in edits:
        if edit.heading in headings:
            apply_edit(Path("."), edit)


def main():
    edits = list(read_edits())
    if not edits:
        return f"{PAGE}: found no examples"
    if len(sys.argv) > 2 and sys.argv[1] == "--apply":
        return apply_examples(edits, sys.argv[2:])
    if len(sys.argv) > 1 or "DROVER_BUILD" not in os.environ:
        return __doc__ + "DROVER_BUILD must name a configured build directory."
    with tempfile.TemporaryDirectory() as root:
        return "\n".join(check_examples(Path(root), edits)) or 0


if __name__ == "__main__":
    sys.exit(main())
