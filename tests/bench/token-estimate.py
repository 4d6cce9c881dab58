#!/usr/bin/env python3
"""Compare the router's token estimates with real tokenizers.

Usage: token-estimate.py URL MODEL VOCABULARY...

MODEL must be one whose counts the router at URL estimates.  Each VOCABULARY is
a file in tiktoken's format, and the package tiktoken must be installed.  The
reference renders each request in ChatML, as Qwen's template does.  Other
languages are sampled from the system's message catalogs.
"""
import base64
import contextlib
import gettext
import importlib
import inspect
import json
import statistics
import sys
import urllib.request
from pathlib import Path

import tiktoken

ROOT = Path(__file__).resolve().parents[2]
SAMPLES, SAMPLE_CHARACTERS = 20, 3000
LANGUAGES = "de fr pl vi ru el ar hi th zh_CN ja ko".split()
PIECES = (r"(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|\p{N}{1,3}|"
          r" ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+")
# The tokens that the template adds to a single message, and for tools.
MESSAGE_TOKENS, TOOLS_TOKENS = 8, 80


def load_tokenizer(path):
    ranks = {base64.b64decode(line.split()[0]): int(line.split()[1])
             for line in Path(path).read_text().splitlines()}
    return tiktoken.Encoding(path, pat_str=PIECES, mergeable_ranks=ranks,
                             special_tokens={})


def cut_samples(text):
    step = max(len(text) // SAMPLES, SAMPLE_CHARACTERS)
    return [text[at:at + SAMPLE_CHARACTERS]
            for at in range(0, len(text) - SAMPLE_CHARACTERS, step)]


def read_files(directory, pattern):
    return "".join(path.read_text(errors="replace")
                   for path in sorted(Path(directory).glob(pattern)))


def read_catalogs(language, pattern="g*.mo"):
    directory = Path("/usr/share/locale", language, "LC_MESSAGES")
    texts = []
    for path in sorted(directory.glob(pattern)):
        with path.open("rb") as file, contextlib.suppress(ValueError):
            texts += gettext.GNUTranslations(file)._catalog.values()
    return "\n".join(text for text in texts if len(text) > 30)


def describe_tools(module):
    """Describe the functions of a Python module as tools."""
    functions = inspect.getmembers(importlib.import_module(module),
                                   inspect.isfunction)
    return [{"name": name, "description": inspect.getdoc(function) or "",
             "input_schema": {"type": "object", "properties": {
                 argument: {"type": "string",
                            "description": f"The {argument} to use"}
                 for argument in inspect.signature(function).parameters}}}
            for name, function in functions[:12]]


def render_tools(tools):
    return "".join("\n" + json.dumps({"type": "function", "function": {
        "name": tool["name"], "description": tool["description"],
        "parameters": tool["input_schema"]}}) for tool in tools)


def collect_samples():
    """Yield each kind of text, with pairs of a message and tools."""
    texts = {"English": read_files("/usr/share/common-licenses", "*"),
             "Markdown": read_files(ROOT, "docs/**/*.md"),
             "C": read_files(ROOT, "daemon/router/**/*.c"),
             "Python": read_files(ROOT, "tests/**/*.py"),
             "Shell": read_files(ROOT, "tests/process/**/*.sh")}
    texts |= {language: read_catalogs(language) for language in LANGUAGES}
    for kind, text in texts.items():
        yield kind, [(sample, []) for sample in cut_samples(text)]
    yield "Tools", [("", describe_tools(module)) for module in (
        "shutil", "statistics", "textwrap", "base64", "subprocess", "heapq")]


def request_estimate(url, model, text, tools):
    body = {"model": model, "tools": tools,
            "messages": [{"role": "user", "content": text}]}
    with urllib.request.urlopen(url + "/v1/messages/count_tokens",
                                json.dumps(body).encode()) as response:
        if not response.headers["Drover-Estimated"]:
            sys.exit(f"the count for {model} is not an estimate")
        return json.load(response)["input_tokens"]


def count_tokens(tokenizer, text, tools):
    return MESSAGE_TOKENS + (TOOLS_TOKENS if tools else 0) + len(
        tokenizer.encode(text + render_tools(tools)))


def main(url, model, *paths):
    tokenizers = [load_tokenizer(path) for path in paths]
    print("Median error in percent, with the lowest and the highest")
    for kind, samples in collect_samples():
        estimates = [request_estimate(url, model, *sample)
                     for sample in samples]
        print(f"{kind:10}", end="")
        for tokenizer in tokenizers if samples else ():
            errors = [100 * estimate / count_tokens(tokenizer, *sample) - 100
                      for estimate, sample in zip(estimates, samples)]
            print(f"{statistics.median(errors):+8.0f} ({min(errors):+4.0f} to "
                  f"{max(errors):+4.0f})", end="")
        print()


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])
