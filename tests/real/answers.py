#!/usr/bin/env python3
"""Compare the responses of drover with those of real servers.

Usage: answers.py [--like] TABLE OPEN DROVER NAME=URL...

Sends each request in TABLE to the server that it names and to drover, and
prints any difference in status, content type or body, ignoring times and ids.
OPEN lists known differences as lines "NAME: reason", where NAME may be a shell
pattern.  Exits with status 1 if there is another difference or no response.

With --like, drover's backend is a different kind of server.  Only the structure
of generated output is compared, and only the model properties listed in MODEL.

Each line of TABLE is "NAME | SERVER | METHOD PATH | BODY".  In a body, <WORD*N>
repeats WORD N times.  A body that starts with --x is a multipart form whose
lines end with \\r\\n.  Lines that start with # are comments.
"""
import fnmatch
import json
import re
import sys
import urllib.error
import urllib.request

PASSING = {"created_at", "created", "modified_at", "expires_at", "id",
           "completed_at", "item_id", "request_id",
           "total_duration", "load_duration", "prompt_eval_duration",
           "eval_duration", "system_fingerprint", "timings",
           # These depend on what earlier requests left in the prompt cache.
           "prompt_tokens_details", "tokens_cached", "id_slot",
           "input_tokens", "input_tokens_details", "cache_read_input_tokens"}
# Ollama lists the parameters in these texts in random order.
MIXED = {"modelfile", "parameters"}
# Fields that depend on the server's generation, tokenizer or model file.
GENERATED = {"response", "content", "token", "logprob", "bytes"}
OWN = {"context", "prompt_eval_count", "eval_count", "digest", "size",
       "modelfile", "parameters", "template", "tensors", "details"}
MODEL = {"general.architecture", "general.parameter_count"}
MOST_BYTES = 300
direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def plain(value):
    """Return the value without the fields that vary between runs."""
    if isinstance(value, dict):
        return {key: sorted(part.split("\n"))
                if key in MIXED and isinstance(part, str) else plain(part)
                for key, part in value.items() if key not in PASSING}
    if isinstance(value, list):
        return [plain(part) for part in value]
    # Floating-point sums depend on their order.
    return round(value, 3) if isinstance(value, float) else value


def form(value, key=None):
    """Return the part of the value that equivalent servers have in common."""
    if isinstance(value, dict):
        return {name: form(part, name) for name, part in sorted(value.items())
                if name not in OWN and (key != "model_info" or name in MODEL)}
    if key in GENERATED:
        return type(value).__name__ if value else value
    if key == "general.architecture":
        return type(value).__name__
    if isinstance(value, list):
        if value and all(isinstance(part, float) for part in value):
            return f"{len(value)} numbers"
        return [form(part) for part in value]
    return value


def plain_line(line, like):
    mark, text = re.match(r"(data: |error: )?(.*)", line, re.S).groups()
    try:
        value = plain(json.loads(text))
        return (mark or "") + json.dumps(form(value) if like else value)
    except ValueError:
        return line


def ask(url, method, path, body, like):
    request = urllib.request.Request(url + path, body.encode() or None,
                                     {"Content-Type": type_of(body)},
                                     method=method)
    try:
        answer = direct.open(request, timeout=30)
    except urllib.error.HTTPError as error:
        answer = error
    except OSError as error:
        # Include the URL, so that two failures never compare as equal.
        return f"no answer from {url}: {error}"
    with answer:
        text = answer.read().decode("utf8", "replace").strip()
        kind = answer.headers.get_content_type()
        lines = [plain_line(line, like) for line in text.split("\n")]
        return "\n".join([f"{answer.status} {kind}", *lines])


def rows(path):
    with open(path, encoding="utf8") as table:
        for line in table:
            if line.strip() and not line.startswith("#"):
                yield line.strip()


def type_of(body):
    return ("multipart/form-data; boundary=x" if body.startswith("--x")
            else "application/json")


def expand(body):
    if body.startswith("--x"):
        return body.replace(r"\r\n", "\r\n")
    return re.sub(r"<(\w+)\*(\d+)>",
                  lambda found: (found[1] + " ") * int(found[2]), body)


def first_difference(one, other):
    at = next((i for i, (a, b) in enumerate(zip(one, other)) if a != b),
              min(len(one), len(other)))
    begin = max(0, at - MOST_BYTES // 2) if at > MOST_BYTES else 0
    return one[begin:at + MOST_BYTES], other[begin:at + MOST_BYTES]


def main(table, open_file, drover, *servers, like=False):
    urls = dict(server.split("=", 1) for server in servers)
    known = [line.split(":", 1) for line in rows(open_file)]
    count = new = 0
    for row in rows(table):
        name, server, what, body = (part.strip()
                                    for part in row.split("|", 3))
        if server not in urls:
            continue
        method, path = what.split()
        count += 1
        own, through = (ask(url, method, path, expand(body), like)
                        for url in (urls[server], drover))
        if own == through:
            continue
        reason = next((why for pattern, why in known
                       if fnmatch.fnmatchcase(name, pattern)), None)
        new += reason is None
        state = "DIFFERS" if reason is None else "open"
        print(f"{state} {name}:{reason or ''}")
        for who, text in zip((server, "drover"),
                             first_difference(own, through)):
            print(f"\t{who}: {text}")
    print(f"{count} requests, {new} answers that should be the same")
    return 1 if new or not count else 0


if sys.argv[1] == "--like":
    sys.exit(main(*sys.argv[2:], like=True))
sys.exit(main(*sys.argv[1:]))
