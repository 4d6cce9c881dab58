#!/usr/bin/env python3
"""Reject raw calls in the product where a function owns the rule.

CONTRIBUTING.md lists the replacements.  Each rule has an example that it must
reject, so that a rule cannot stop working unnoticed.
"""

import re
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass

from c_tokens import TOKEN

# These programs and tests are not built from the base library.
OUTSIDE = ("tests/", "tools/", "examples/", "packaging/")
INDEX = r"(?:\[[^][]*(?:\[[^][]*\][^][]*)*\])*"
NAMES = ("name|node|model|backend|alias|path|directory|file|socket|url|host|"
         "address|key|token|secret|id|target|unit|zone")
# The faults that break a replica, and the code that must not interpret them.
BREAKING = ("backend.stuck|backend.badoutput|backend.empty|model.failing|"
            "model.damaged")
VERDICT_READERS = ("console/", "daemon/router/", "daemon/core/serving/",
                   "daemon/core/optimize/", "daemon/core/heal/availability",
                   "daemon/core/heal/evidence", "daemon/core/heal/impact",
                   "daemon/core/heal/settle", "daemon/core/heal/stored",
                   "lib/translate/")


@dataclass(frozen=True)
class Rule:
    pattern: str
    remedy: str
    example: str
    owners: tuple[str, ...] = ()    # the prefixes of the files that may use it
    in_strings: bool = False
    readers: tuple[str, ...] = ("",)    # the prefixes of those that it checks


RULES = [
    Rule(r"\b(?:st[rp]n?cpy|strn?cat|strl(?:cpy|cat)|v?sprintf)\(",
         "use a function of lib/str.h", "strcpy(to, from);"),
    # libdrover cannot link the base library, and replicated text must be cut
    # at the same byte as in earlier releases.
    Rule(r"\bv?snprintf\(", "use str_fmt(), str_build() or str_setf()",
         "snprintf(text, size, format);",
         ("lib/str.c", "shm/", "text/stored/stored_text.c")),
    Rule(r"\+=\s*(?:\(\w+\))?\s*v?snprintf\(", "use str_add()",
         "length += (size_t)snprintf(text, size, format);"),
    Rule(r"%-?\d*\.\d+s", "use CLIP(), which cuts at a character",
         'printf("%.40s", text);', in_strings=True),
    Rule(rf"\bstr_(?:clip|v?fmt|v?add)\((?:[^(),]*\W)?(?:\w+_)?(?:{NAMES})s?"
         rf"{INDEX},", "a name or path must not be cut; see lib/str.h",
         "str_clip(row->node, sizeof(row->node), name);"),
    Rule(r"\b(?:uv_)?getaddrinfo\(|\bgethostbyname\w*\(",
         "use net/resolve.h", "uv_getaddrinfo(loop);",
         ("lib/net/resolve.c",)),
    Rule(r"\bTCP_USER_TIMEOUT\b", "use net/liveness.h", "TCP_USER_TIMEOUT",
         ("lib/net/liveness.c",)),
    # local_rows.c writes the column.
    Rule(r"\bDROVER_HEALTH_(?:HUNG|OK)\b", "use replica/verdict.h",
         "route->health == DROVER_HEALTH_HUNG",
         ("lib/replica/verdict.c", "daemon/core/show/local_rows.c")),
    Rule(r"->(?:canary_passed|unattributed\s*[<>])",
         "use replica/verdict.h", "row->unattributed >= 3",
         ("lib/replica/verdict.c", "daemon/core/diagnose/offload_rows.c",
          "console/client/response/status_replicas.c")),
    Rule(r"(?:indexed|replica|backend)->(?:verdict|partial)\b",
         "use verdict_of() or verdict_of_backend()", "replica->verdict",
         ("lib/replica/verdict.c",)),
    Rule(rf"\bFAULT_(?:{BREAKING.upper().replace('.', '_')})\b",
         "use replica/verdict.h", "fault->class == FAULT_MODEL_FAILING",
         readers=VERDICT_READERS),
    Rule(rf'"(?:{BREAKING})"', "use replica/verdict.h",
         'strcmp(fault->class, "backend.stuck")', in_strings=True,
         readers=VERDICT_READERS),
    Rule(r"\brecord\w*(?:->|\.)sources\[", "use record_get_history()",
         "record->sources[SOURCE_LOG]", ("daemon/core/replicas/",)),
]


def blank(text: str, strings: bool) -> str:
    """Blank the comments, and the contents of strings, but keep the offsets."""
    def replace(token: re.Match) -> str:
        if token.lastgroup == "comment":
            return re.sub(".", " ", token[0])
        if strings and token.lastgroup in ("string", "character"):
            return token[0][0] + " " * (len(token[0]) - 2) + token[0][-1]
        return token[0]
    return TOKEN.sub(replace, text)


def find_violations(path: str, text: str) -> Iterator[tuple[int, str, Rule]]:
    """Yield the line, the code and the rule of each violation in a file."""
    code = {in_strings: blank(text, not in_strings)
            for in_strings in (False, True)}
    for rule in RULES:
        if path.startswith(rule.owners) or not path.startswith(rule.readers):
            continue
        for found in re.finditer(rule.pattern, code[rule.in_strings]):
            yield (text.count("\n", 0, found.start()) + 1,
                   " ".join(found[0].split()), rule)


def main(prefixes: list[str]) -> int:
    """Check the files that start with one of the prefixes, or all files."""
    for rule in RULES:
        if rule not in (found[2] for found in
                        find_violations(rule.readers[0] + "example.c",
                                        rule.example)):
            sys.exit(f"FAIL: no rule rejects {rule.example}")
    count = 0
    for path in subprocess.check_output(
            ["tests/lint/files", "*.c", "*.h", "*.def"], text=True).split():
        if (path.startswith(OUTSIDE) or
                (prefixes and not path.startswith(tuple(prefixes)))):
            continue
        with open(path, encoding="utf-8") as file:
            for line, code, rule in find_violations(path, file.read()):
                print(f"{path}:{line}: {code}: {rule.remedy}")
                count += 1
    print(f"{count} violations")
    return count > 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
