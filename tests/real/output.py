"""output.py CHECK ROUTER_URL ARGUMENT...

Check what trained models produce through the router.  CHECK names one of the
functions check_*() below.
"""
import collections
import concurrent.futures
import json
import os
import pathlib
import signal
import sys
import time

from client import send

OPENAI, OLLAMA = "/v1/chat/completions", "/api/chat"
CHAT_PATHS = (OPENAI, OLLAMA, "/api/generate", "/v1/messages", "/v1/responses")
Result = collections.namedtuple("Result", "text prompt_tokens tokens")

# Where the APIs put each part of a result, in a response or in an event.
TEXT = ("choices.0.delta.content", "choices.0.message.content",
        "choices.0.text", "message.content", "response", "delta.text", "delta",
        "content.0.text", "output.0.content.0.text")
PROMPT_TOKENS = ("usage.prompt_tokens", "prompt_eval_count",
                 "usage.input_tokens", "message.usage.input_tokens",
                 "response.usage.input_tokens")
CACHED_TOKENS = ("usage.cache_read_input_tokens",
                 "message.usage.cache_read_input_tokens")
TOKENS = ("usage.completion_tokens", "eval_count", "usage.output_tokens",
          "response.usage.output_tokens")


def pick(event, paths, kind):
    """Return the first value of that type at one of the dotted paths."""
    for path in paths:
        value = event
        try:
            for name in path.split("."):
                value = value[int(name) if name.isdigit() else name]
        except (LookupError, TypeError):
            continue
        if isinstance(value, kind):
            return value
    return kind()


def make_body(path, prompt, limit, stream, **more):
    body = {"model": "smol", "stream": stream, **more}
    if path in ("/api/generate", "/v1/completions"):
        body["prompt"] = prompt
    else:
        body["input" if path == "/v1/responses" else "messages"] = [
            {"role": "user", "content": prompt}]
    if path.startswith("/api/"):
        return body | {"options": {"temperature": 0, "num_predict": limit,
                                   "repeat_penalty": 1}}
    if stream and path.endswith("/completions"):
        body["stream_options"] = {"include_usage": True}
    name = "max_output_tokens" if path == "/v1/responses" else "max_tokens"
    return body | {"temperature": 0, name: limit}


def generate(url, path, body, on_text=None, key=None):
    """Return the result and the request's ID.  on_text gets the headers and
    the text so far after each token."""
    text, prompt_tokens, tokens = "", 0, 0
    with send(url, path, body, key=key) as response:
        assert response.status == 200, (path, response.read())
        for line in response:
            if not (line := line.removeprefix(b"data: ")).startswith(b"{"):
                continue
            event = json.loads(line)
            assert not event.get("error"), (path, text, event)
            text += pick(event, TEXT, str)
            prompt_tokens = pick(event, PROMPT_TOKENS, int) + \
                pick(event, CACHED_TOKENS, int) or prompt_tokens
            tokens = pick(event, TOKENS, int) or tokens
            if on_text:
                on_text(response.headers, text)
    return Result(text, prompt_tokens, tokens), response.headers["X-Request-Id"]


def read_log_entry(log, request_id):
    for _ in range(600):
        for line in pathlib.Path(log).read_text().splitlines(keepends=True):
            if f'"{request_id}"' in line and line.endswith("\n"):
                return json.loads(line)
        time.sleep(0.1)
    sys.exit(f"request {request_id} is not in the access log")


def compare(name, actual, expected):
    if actual != expected:
        print(f"{name}: got {actual}, expected {expected}")
    return actual == expected


def check_text(router, server, log):
    """Every API gives the server's own text and token counts."""
    for prompt, word, paths, more in (
            ("What is the capital of France?", "Paris", CHAT_PATHS, {}),
            ('Repeat this:\n\t"café" \\ 日本 🙂', "", CHAT_PATHS, {}),
            ("Monday, Tuesday, Wednesday,", "Thursday", ["/api/generate"],
             {"raw": True})):
        direct = OPENAI
        if more:
            is_ollama = send(server, "/api/tags").status == 200
            direct = "/api/generate" if is_ollama else "/v1/completions"
        # Rounding differs when a prompt is cached, so fill the cache first.
        for limit in 1, 12:
            expected, _ = generate(server, direct, make_body(
                direct, prompt, limit, False, **more))
        print(expected)
        assert all(expected) and word in expected.text
        logged = {}
        for path in paths:
            for stream in False, True:
                name = f"{path}, stream {stream}"
                result, logged[name] = generate(
                    router, path, make_body(path, prompt, 12, stream, **more))
                yield compare(name, result, expected)
        for name, request_id in logged.items():
            entry = read_log_entry(log, request_id)
            yield compare(f"log of {name}", (entry.get("prompt_tokens"),
                                             entry.get("tokens")), expected[1:])


def check_repetitive(router, *keys):
    """Each key requests valid output that repeats itself.  The caller checks
    that no fault is raised."""
    def request(key):
        body = make_body("/api/generate", prompt, 140, True, **more)
        return generate(router, "/api/generate", body, key=key)[0]

    raw = {"raw": True}
    for prompt, more in (
            ("Say hello.", {"format": "json"}),
            ("\n" * 40, raw | {"format": "json"}),
            ("static const int zeros[256] = {" + " 0," * 16, raw),
            ("| a | b | c |\n|---|---|---|\n" + "| | | |\n" * 6, raw),
            ("".join(f"{i}. item\n" for i in range(1, 7)), raw)):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for result in pool.map(request, keys):
                print(result.tokens, "tokens:", repr(result.text[-50:]))
                yield result.tokens > 0


def check_resume(router, log, path, prompt, cut, *backends):
    """Kill the serving backend when the text contains "cut".  The result must
    equal that of an undisturbed request.  A backend is NAME=PID."""
    def kill(headers, text):
        if cut in text and pids:
            os.kill(int(pids[headers["Drover-Backend"]]), signal.SIGKILL)
            pids.clear()

    pids = dict(backend.split("=") for backend in backends)
    more = {"raw": True} if path == "/api/generate" else {}
    body = make_body(path, prompt, 40, True, **more)
    expected, _ = generate(router, path, body)
    print(path, repr(cut), expected)
    result, request_id = generate(router, path, body, kill)
    yield compare("result", result, expected)
    yield compare("resumed", read_log_entry(log, request_id).get("resumed"), 1)


def post(url, path, *request):
    with send(url, path, *request) as response:
        assert response.status == 200, (path, response.read())
        return json.load(response)


def similarity(one, other):
    return sum(a * b for a, b in zip(one, other, strict=True))


def check_embed(router, server):
    """Both APIs give the server's vectors, in the order of the inputs."""
    body = {"model": "embed", "input": [
        "A cat sleeps.", "The kitten is napping.", "Interest rates rose."]}
    direct = post(server, "/v1/embeddings", body)
    routed = post(router, "/v1/embeddings", body)
    native = post(router, "/api/embed", body)
    cat, kitten, rates = native["embeddings"]
    yield similarity(cat, kitten) > 0.5 > similarity(cat, rates)
    yield compare("tokens", native["prompt_eval_count"],
                  direct["usage"]["prompt_tokens"])
    for i, own in enumerate(direct["data"]):
        for vector in native["embeddings"][i], routed["data"][i]["embedding"]:
            yield compare(f"similarity of vector {i}",
                          round(similarity(vector, own["embedding"]), 3), 1)


def check_rerank(router):
    results = post(router, "/v1/rerank", {
        "model": "rerank", "query": "What is the capital of France?",
        "documents": ["Cats eat fish.", "Paris is the capital of France.",
                      "Berlin is in Germany."]})["results"]
    yield compare("order", [result["index"] for result in results], [1, 2, 0])


if __name__ == "__main__":
    outcomes = list(globals()["check_" + sys.argv[1]](*sys.argv[2:]))
    print(f"{sys.argv[1]}: {sum(outcomes)} of {len(outcomes)} checks passed")
    sys.exit(not all(outcomes))
