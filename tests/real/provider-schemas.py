"""provider-schemas.py ADAPT-REQUEST

Validate translated requests against the types in the SDKs of OpenAI and
Mistral, which both generate from their published OpenAPI schemas.
"""
import json
import subprocess
import sys

import jsonschema
from mistralai.client.models import ChatCompletionStreamRequest
from openai.types.chat import completion_create_params
from pydantic import TypeAdapter

SCHEMA = {"type": "object", "properties": {"a": {"type": "string"}}}
FUNCTION = {"name": "f", "description": "d", "parameters": SCHEMA}
HI = {"role": "user", "content": "Hi"}
OPTIONS = dict(
    num_predict=9, num_keep=4, seed=1, top_k=0, top_p=1.5, min_p=0.1,
    typical_p=0.9, repeat_last_n=64, temperature=3, repeat_penalty=1.1,
    presence_penalty=3, frequency_penalty=-3, mirostat=1, mirostat_tau=5,
    mirostat_eta=0.1, num_ctx=512, stop=list("abcd"))
REQUESTS = [
    ("/api/chat", dict(messages=[HI], options=OPTIONS, think="high")),
    ("/api/chat", dict(messages=[HI], format="json", think=False)),
    ("/api/chat", dict(messages=[HI], format=SCHEMA, options={"stop": []})),
    ("/api/generate", dict(prompt="Hi", system="s", images=["AAAA"],
                           logprobs=True, top_logprobs=2)),
    ("/api/chat", dict(tools=[{"function": FUNCTION}], messages=[
        HI, {"role": "assistant", "thinking": "t", "tool_calls": [
            {"function": {"name": "f", "arguments": {"a": "b"}}}]},
        {"role": "tool", "tool_name": "f", "content": "1"}])),
    ("/v1/messages", dict(
        max_tokens=9, top_k=5, system="s", thinking={"type": "disabled"},
        tools=[{"name": "f", "input_schema": SCHEMA}],
        tool_choice={"type": "any", "disable_parallel_tool_use": True},
        messages=[
            HI, {"role": "assistant", "content": [
                {"type": "tool_use", "id": "toolu_1", "name": "f"}]},
            {"role": "user", "content": [
                {"type": "tool_result", "tool_use_id": "toolu_1"}]}])),
    ("/v1/responses", dict(
        input="Hi", max_output_tokens=99, reasoning={"effort": "none"},
        text={"format": {"type": "json_object"}},
        tools=[dict(FUNCTION, type="function")],
        tool_choice={"type": "function", "name": "f"})),
]


def validator_of(request_type):
    """Both providers refuse the members that their schemas do not list."""
    schema = TypeAdapter(request_type).json_schema()
    for part in [schema, *schema["$defs"].values()]:
        if "properties" in part:
            part["additionalProperties"] = False
    return jsonschema.Draft202012Validator(schema)


def adapt(host, path, body):
    return json.loads(subprocess.check_output(
        [sys.argv[1], host, path, json.dumps(body)]))


openai = validator_of(completion_create_params.CompletionCreateParamsStreaming)
mistral = validator_of(ChatCompletionStreamRequest)
for request in REQUESTS:
    openai.validate(adapt("api.openai.com", *request))
    openai.validate(adapt("api.example", *request))
    mistral.validate(adapt("api.mistral.ai", *request))
if (openai.is_valid(adapt("api.mistral.ai", *REQUESTS[0])) or
        mistral.is_valid(adapt("api.openai.com", *REQUESTS[0]))):
    sys.exit("a schema accepts the request for the other provider")
