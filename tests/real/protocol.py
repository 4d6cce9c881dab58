"""protocol.py MODEL REAL_URL MOCK_URL

Send the same valid and invalid requests to a real server and to its mock.  The
responses must agree in status, media type, finish reason and number of tokens.
A mock may omit other fields, but may not invent one or change its type.
"""
import contextlib
import json
import sys

from client import send

CHAT = {"messages": [{"role": "user", "content": "Tell a long story."}]}
PROMPT = {"prompt": "One, two, three,"}
SHORT = {"max_tokens": 2, "temperature": 0}
NATIVE = {"options": {"num_predict": 2, "temperature": 0}}
STREAM = {"stream": True}
USAGE = {"stream_options": {"include_usage": True}}
UNKNOWN = {"model": "nobody"}
FORM = "application/x-www-form-urlencoded"

DOCUMENTS = ("/health", "/version", "/props", "/slots", "/running",
             "/server_info", "/v1/models", "/api/version", "/api/tags",
             "/api/ps", "/nothing")
SAMPLING = [
    {}, STREAM, STREAM | USAGE, USAGE, UNKNOWN, {"unknown_field": 1},
    {"seed": "two"}, {"stream": "perhaps"}, {"temperature": "hot"},
    {"temperature": -1}, {"top_p": 0}, {"top_p": 2}, {"top_k": -2},
    {"presence_penalty": 3}, {"frequency_penalty": -3},
    {"repetition_penalty": 0}, {"seed": -1}]
OLLAMA = [
    {}, {"stream": False}, UNKNOWN, {"stream": "perhaps"}, {"format": "xml"},
    {"options": {"num_predict": "two"}}, {"keep_alive": "soon"}]
# Each path has a valid body, and the changes to try on it.
REQUESTS = {
    "/v1/chat/completions": (CHAT | SHORT, SAMPLING + [
        {"messages": None}, {"messages": "hello"},
        {"response_format": {"type": "xml"}},
        {"tools": [{"type": "function", "function": {
            "name": "f", "description": "", "parameters": {}}}]}]),
    "/v1/completions": (PROMPT | SHORT, SAMPLING),
    "/v1/messages": (CHAT | SHORT, [{}, STREAM]),
    "/v1/responses": ({"input": "Tell a long story.", "max_output_tokens": 2,
                       "temperature": 0}, [{}]),
    "/v1/embeddings": ({"input": "hello"}, [{}]),
    "/v1/rerank": ({"query": "a", "documents": ["b"]}, [{}]),
    "/apply-template": (CHAT, [{}]),
    "/tokenize": ({"prompt": "hello", "content": "hello"}, [{}]),
    "/api/generate": (PROMPT | NATIVE, OLLAMA + [{"prompt": ""}]),
    "/api/chat": (CHAT | NATIVE, OLLAMA + [{"messages": "hello"}]),
    "/api/embed": ({"input": "hello"}, [{}, UNKNOWN]),
    "/api/show": ({}, [{}, UNKNOWN]),
}
# Other servers would generate thousands of tokens for these.
VLLM_ONLY = [{"max_tokens": limit} for limit in (-1, 0, 8192)]
EXACT_FIELDS = {"finish_reason", "done_reason", "stop_reason", "done",
                "completion_tokens", "eval_count", "owned_by"}


def fields(value, path=""):
    """Yield "PATH: TYPE" for each field, or "PATH = VALUE" for an exact one."""
    if isinstance(value, dict):
        for name, member in value.items():
            yield from fields(member, f"{path}.{name}")
    elif isinstance(value, list):
        for item in value:
            yield from fields(item, path + "[]")
    elif value is None:
        return
    elif path.rpartition(".")[2] in EXACT_FIELDS:
        yield f"{path} = {value}"
    else:
        yield f"{path}: {type(value).__name__.replace('float', 'int')}"


def describe(url, *request):
    with send(url, *request) as response:
        found = {f"status = {response.status}",
                 f"media = {response.headers.get_content_type()}"}
        for line in response.read().decode().splitlines():
            if line == "data: [DONE]":
                found.add("end = [DONE]")
            with contextlib.suppress(ValueError):
                found.update(fields(json.loads(line.removeprefix("data: "))))
    return found


def cases(model, is_vllm):
    """Yield the name of each case and the arguments for send()."""
    for path, (valid, changes) in REQUESTS.items():
        valid = valid | {"model": model}
        if path.endswith("/completions") and is_vllm:
            changes = changes + VLLM_ONLY
        for change in changes:
            yield f"{path} {change}", (path, valid | change)
        if "chat" in path:
            yield f"{path} labelled as a form", (path, valid, FORM)
            yield f"{path} with invalid JSON", (path, b'{"model": ')
    for path in DOCUMENTS:
        yield path, (path,)


def main(model, real_url, mock_url):
    is_vllm = ".data[].owned_by = vllm" in describe(real_url, "/v1/models")
    requests = dict(cases(model, is_vllm))
    failures = 0
    for name, request in requests.items():
        real, mock = describe(real_url, *request), describe(mock_url, *request)
        missing = {field for field in real - mock if " = " in field}
        if missing or mock - real:
            failures += 1
            print(f"{name}\n\tonly real: {sorted(missing)}\n"
                  f"\tonly mock: {sorted(mock - real)}")
    print(f"{len(requests)} requests, {failures} differences")
    return failures > 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
