"""Split C source text into tokens, so that two versions can be compared."""

import re

TOKEN = re.compile(r"""
    (?P<comment>/\*.*?\*/|//[^\n]*)
  | (?P<string>"(?:\\.|[^"\\\n])*")
  | (?P<character>'(?:\\.|[^'\\\n])*')
  | (?P<number>\.?\d(?:[eEpP][+-]|[\w.])*)
  | (?P<name>[A-Za-z_]\w*)
  | (?P<newline>\n)
  | (?P<other>\#\#|->|\+\+|--|&&|\|\||(?:<<|>>)=?|[-+*/%&|^<>=!]=|\S)
""", re.VERBOSE | re.DOTALL)

KEYWORDS = frozenset("""
    _Atomic _Static_assert _Thread_local bool break case char const continue
    default do double else enum extern false float for goto if inline int long
    NULL return short signed sizeof static struct switch true typedef union
    unsigned void volatile while""".split())

Token = tuple[str, str]


def tokenize(text: str) -> list[Token]:
    """Return the kind and text of each token that the compiler sees.

    Comments and white space are left out, except for the newline that ends a
    preprocessor directive.
    """
    tokens: list[Token] = []
    in_directive = False
    for match in TOKEN.finditer(text.replace("\\\n", "")):
        kind, value = match.lastgroup or "other", match.group()
        if kind == "comment" or (kind == "newline" and not in_directive):
            continue
        in_directive = kind != "newline" and (in_directive or value == "#")
        tokens.append((kind, value))
    return tokens


def outline(text: str) -> list[Token]:
    """Return the tokens without the wording of names, strings and includes.

    Names are numbered in the order of their first use, so two texts have the
    same outline if they differ only by consistent renaming and rewording.
    """
    numbers: dict[str, int] = {}
    result: list[Token] = []
    body = re.sub(r"^#include .*\n", "", text, flags=re.MULTILINE)
    for kind, value in tokenize(body):
        if kind == "name" and value not in KEYWORDS:
            value = str(numbers.setdefault(value, len(numbers)))
        elif kind == "string":
            if result and result[-1][0] == "string":
                continue
            value = ""
        result.append((kind, value))
    return result
