"""strict-backend.py KIND MODEL...

A backend that refuses what its kind refuses, and otherwise responds with the
request as its text.  It prints its port.  The kinds are vllm, lm-studio,
hosted (which has Mistral's errors), and ollama, which drops every request.
The prompt "abort" or "fail" causes a failure after status 200.
"""
import http.server
import json
import sys

KIND, MODELS = sys.argv[1], sys.argv[2:]
OWNER = "organization_owner" if KIND == "lm-studio" else KIND
CONTEXT, PROMPT_TOKENS = 4096, 100
HOSTED_MEMBERS = {"model", "messages", "stream", "max_tokens", "temperature"}
PAGES = {"/health": {}, "/v1/models": {"data": [
    dict(id=name, owned_by=OWNER, max_model_len=CONTEXT) for name in MODELS]}}
if KIND == "ollama":
    TAGS = {"models": [dict(name=name + ":latest") for name in MODELS]}
    PAGES = {"/api/version": {"version": "0.24.0"}, "/api/tags": TAGS,
             "/api/ps": TAGS}


def find_refusal(request):
    form = request.get("response_format", {}).get("type")
    if KIND == "hosted" and set(request) - HOSTED_MEMBERS:
        return 422, {"detail": [dict(type="extra_forbidden", loc=[name])
                                for name in set(request) - HOSTED_MEMBERS]}
    if request["model"] not in MODELS:
        return 404, "no such model"
    if KIND == "lm-studio" and form == "json_object":
        return 400, "the format must be json_schema or text"
    if "tools" in request:
        return 400, "tool choice requires --enable-auto-tool-choice"
    if PROMPT_TOKENS + request.get("max_tokens", 0) > CONTEXT:
        return 400, f"the maximum context length is {CONTEXT} tokens"
    return None


class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, status, body, media="application/json"):
        self.send_response(status)
        self.send_header("Content-Type", media)
        self.end_headers()
        text = body if isinstance(body, str) else json.dumps(body)
        self.wfile.write(text.encode())

    def refuse(self, status, message):
        self.reply(status, dict(object="error", message=message))

    def do_GET(self):
        self.reply(200 if self.path in PAGES else 404, PAGES.get(self.path))

    def do_POST(self):
        text = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if KIND == "ollama":
            return None
        if self.headers.get_all("Content-Type") != ["application/json"]:
            return self.refuse(400, "unsupported media type")
        if json.loads(text).get("max_tokens", 0) > CONTEXT:
            return self.refuse(
                400, "max_tokens cannot be greater than max_model_len")
        if not self.path.endswith("/completions"):
            return self.refuse(404, "no such path")
        if json.loads(text)["model"] == "forbidden":
            return self.refuse(401, "bad key " + self.headers["Authorization"])
        refusal = find_refusal(json.loads(text))
        if refusal:
            return self.refuse(*refusal)
        if '"fail"' in text:
            return self.reply(200, ' \n{"error": {"message": "failed"}}')
        reason = "abort" if '"abort"' in text else "stop"
        events = [json.dumps(dict(id="1", choices=[choice])) for choice in (
            dict(delta={"content": text}), dict(finish_reason=reason))]
        return self.reply(200, "".join(
            f"data: {event}\n\n" for event in events + ["[DONE]"]),
            "text/event-stream")


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port, flush=True)
server.serve_forever()
