#!/usr/bin/env python3
"""Check that no code parses the fields that drover writes for people.

Only the files in text/stored may do so; see "Typed values" in
docs/dev/apply.md.
The check follows a field through the pointers of one function, but not through
a copy or into another function.
"""
import re
import subprocess
import sys

FIELD = (r"(?:->|\.)(?:state_reason|end_reason|risk_parts|guards|repair_note)"
         r"\b|\b(?:explanation|advice)\b"
         # A parser's reason is the finish_reason of a response.
         r"|(?<!parser)(?:->|\.)(?:why|reason)\b"
         r"|\b(?:plan|planned)(?:->|\.)impact\b"
         r"|\b(?:clue|clues\[\w+\])(?:->|\.)(?:text|summary)\b"
         r"|\b(?:step|check|steps\[\w+\])(?:->|\.)(?:result|argument)\b"
         r"|\b(?:fault|prediction|finding|standing|row)(?:->|\.)text\b"
         r"|\b(?:row|act|audit)(?:->|\.)(?:new|old)\b"
         r'|json_get_text\(\w+, "(?:why|result|(?:end_|state_)?reason)"\)'
         r"|\bARGUMENT_(?:WHY|REASON)\b")
PARSER = (r"\b(?:str(?:str|casestr|n(?:case)?cmp|r?chr|cspn|to[a-z_]+|sep)"
          r"|memmem|sscanf|ato[fil]|str_has_(?:pre|suf)fix|json_load[sb])")
ARGUMENTS = r"\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)"
ALLOWED = {
    # This compares two versions of one text, without interpreting either.
    "str_has_prefix(prediction->text, shown->text)",
    # These only trim a text or avoid a second period.
    'strcspn(report->why, "\\n")', 'str_has_suffix(row->why, ".")',
    # The planner's result has JSON in this member.
    "json_loads(made->why, 0, NULL)"}
EXAMPLES = ['strstr(step->result, "x")', 'strcmp(plan->guards, "all pass")',
            'strstr(row->why, ": ")', "strstr(explanation, message)",
            "strchr(row.advice, ';')", 'strstr(json_get_text(a, "reason"), b)',
            "*why = plan->end_reason, *at = why;\nsscanf(at,\n f(x))"]


def find_parsers(function):
    """Return the calls in one function that parse a field."""
    if not re.search(FIELD, function):
        return []
    tainted = FIELD
    for name, value in re.findall(r"(?<![.>\w])(\w+) = ([^;,(]*)", function):
        if re.search(rf"(?:{tainted})(?!\[)", value):
            tainted += rf"|(?<![.>\w]){name}\b"
    calls = re.findall(PARSER + ARGUMENTS, function)
    calls += [call for call in re.findall(r"\bstrcmp" + ARGUMENTS, function)
              if call.endswith('")')]
    return [call for call in calls
            if re.search(tainted, call) and call not in ALLOWED]


def main():
    problems = [f"the check misses {example}" for example in EXAMPLES
                if not find_parsers(example)]
    paths = subprocess.check_output(["tests/lint/files", "*.c"], text=True)
    for path in paths.split():
        if path.startswith(("tests/", "text/stored/")):
            continue
        with open(path, encoding="utf-8") as source:
            functions = source.read().split("\n}\n")
        problems += [f"{path}: use a typed value instead of {call}"
                     for function in functions
                     for call in find_parsers(function)]
    return "\n".join(problems) or 0


if __name__ == "__main__":
    sys.exit(main())
