#!/usr/bin/env python3
"""Send requests to /v1/responses and /v1/messages.  Usage: newer.py URL

Prints the responses without ids, times, generated text and token counts, so
that the output is equal for servers that behave alike.
"""
import itertools
import json
import sys
import urllib.error
import urllib.request

PASSING = {"id", "item_id", "call_id", "request_id", "created_at",
           "completed_at", "sequence_number", "incomplete_details"}
WORDS = {"text", "delta", "message"}
TOKENS = {"input_tokens", "output_tokens", "total_tokens"}
direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))

# This schema forces output that the model's template parses as a tool call.
CALL = {"type": "object", "additionalProperties": False,
        "required": ["name", "arguments"], "properties": {
            "name": {"const": "look"},
            "arguments": {"type": "object", "additionalProperties": False,
                          "required": ["at"],
                          "properties": {"at": {"const": "it"}}}}}
LOOK = {"type": "object", "properties": {"at": {"type": "string"}},
        "required": ["at"]}
PICTURE = ("iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9Q"
           "DwADhgGAWjR9awAAAABJRU5ErkJggg==")
called = {"input": "hello", "tools": [
    {"type": "function", "name": "look", "description": "looks",
     "parameters": LOOK}], "text": {"format": {
         "type": "json_schema", "name": "call", "schema": CALL}}}
responses = {
    "text": {"input": "hello", "max_output_tokens": 4},
    "items": {"instructions": "Be brief.", "temperature": 0.5, "input": [
        {"role": "user", "content": [
            {"type": "input_text", "text": "hello"},
            {"type": "input_image",
             "image_url": "data:image/png;base64," + PICTURE}]}],
              "max_output_tokens": 4},
    "a call": called,
    "after a call": {"max_output_tokens": 4, "tools": called["tools"],
                     "input": [
        {"role": "user", "content": "hello"},
        {"type": "function_call", "call_id": "call_1", "name": "look",
         "arguments": "{\"at\":\"it\"}"},
        {"type": "function_call_output", "call_id": "call_1",
         "output": "nothing"}]},
    "tools for what has none": dict(called, model="tiny"),
}
tools = [{"name": "look", "description": "looks", "input_schema": LOOK}]
messages = {
    "text": {"messages": [{"role": "user", "content": "hello"}]},
    "blocks": {"system": [{"type": "text", "text": "Be brief."}],
               "temperature": 0.5, "stop_sequences": ["."], "messages": [
        {"role": "user", "content": [
            {"type": "text", "text": "hello"},
            {"type": "image", "source": {
                "type": "base64", "media_type": "image/png",
                "data": PICTURE}}]}]},
    "after a call": {"tools": tools, "tool_choice": {"type": "auto"},
                     "messages": [
        {"role": "user", "content": "hello"},
        {"role": "assistant", "content": [
            {"type": "text", "text": "Let me see."},
            {"type": "tool_use", "id": "toolu_1", "name": "look",
             "input": {"at": "it"}}]},
        {"role": "user", "content": [
            {"type": "tool_result", "tool_use_id": "toolu_1",
             "content": "nothing"}]}]},
    "tools for what has none": {"model": "tiny", "tools": tools, "messages": [
        {"role": "user", "content": "hello"}]},
    "no limit": {"max_tokens": None, "messages": [
        {"role": "user", "content": "hello"}]},
}


def plain(value, name=None):
    if isinstance(value, dict):
        return {key: plain(part, key) for key, part in sorted(value.items())
                if key not in PASSING and part is not None}
    if isinstance(value, list):
        return [plain(part, name) for part in value]
    if name in WORDS and isinstance(value, str):
        return "words"
    # Unlike OpenAI and drover, Ollama calls a truncated response completed.
    if name in ("status", "type") and isinstance(value, str):
        return value.replace("incomplete", "completed")
    return "tokens" if name in TOKENS else value


def events_of(text):
    """Yield the name and normalized data of each event."""
    numbers = []
    for block in text.strip().split("\n\n"):
        name, data = block.split("\n")
        event = json.loads(data.removeprefix("data: "))
        numbers.append(event.get("sequence_number"))
        # Ollama omits this member, which OpenAI's SDK declares.
        event.pop("name", None)
        name = name.replace("incomplete", "completed")
        yield name + " " + json.dumps(plain(event))
    if numbers[0] is not None and numbers != list(range(len(numbers))):
        yield f"numbered {numbers}"


def ask(url, path, body):
    request = urllib.request.Request(url + path, json.dumps(body).encode(),
                                     {"Content-Type": "application/json"})
    try:
        answer = direct.open(request, timeout=60)
    except urllib.error.HTTPError as error:
        answer = error
    with answer:
        text = answer.read().decode()
        kind = answer.headers.get_content_type()
    yield f"{answer.status} {kind}"
    if kind == "text/event-stream":
        yield from (event for event, _ in itertools.groupby(events_of(text)))
    else:
        yield json.dumps(plain(json.loads(text)))


def main(url):
    for path, requests in (("/v1/responses", responses),
                           ("/v1/messages", messages)):
        for (name, body), stream in itertools.product(requests.items(),
                                                      (False, True)):
            print(f"{path}: {name}{', streamed' if stream else ''}")
            whole = {"model": "tools", "stream": stream}
            if path == "/v1/messages":
                whole["max_tokens"] = 4
            print(*ask(url, path, whole | body), sep="\n")


main(sys.argv[1])
