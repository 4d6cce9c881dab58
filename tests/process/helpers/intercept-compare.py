"""Usage: intercept-compare.py HOST COUNT

Send mixed requests to an intercepted Ollama and llama-server, both through the
router and directly, and fail if a pair of responses differs.
"""
import http.client
import json
import random
import re
import socket
import sys

OWN_HOPS = 97  # See DIAL_OWN_HOPS.
VOLATILE = re.compile(
    rb'"(created(_at)?|id|\w+_duration|expires_at|modified_at|modelfile|'
    rb'parameters)":("(\\.|[^"\\])*"|\d+)|"timings":\{[^}]*\}|'
    rb'"cached_tokens":\d+')
OPTIONS = {"num_predict": 4, "temperature": 0}
MESSAGES = [{"role": "user", "content": "Hi"}]
CHAT = {"model": "tiny", "messages": MESSAGES, "max_tokens": 4,
        "temperature": 0}
GENERATE = {"model": "tiny", "prompt": "Hi", "options": OPTIONS}
REQUESTS = [
    (11434, "POST", "/api/generate", GENERATE),
    (11434, "POST", "/api/generate", {**GENERATE, "stream": False}),
    (11434, "POST", "/api/generate", {**GENERATE, "model": "absent"}),
    (11434, "POST", "/api/generate", {"model": "tiny"}),
    (11434, "POST", "/api/generate", '{"model": "tiny", "prompt": '),
    (11434, "POST", "/api/chat", {**CHAT, "options": OPTIONS}),
    (11434, "POST", "/api/embed", {"model": "tiny", "input": "Hi"}),
    (11434, "POST", "/api/show", {"model": "tiny"}),
    (11434, "POST", "/v1/chat/completions", CHAT),
    (11434, "POST", "/v1/chat/completions", {**CHAT, "stream": True}),
    (11434, "POST", "/completion", GENERATE),
    (11434, "GET", "/api/tags", None),
    (11434, "GET", "/v1/models", None),
    (11434, "GET", "/api/../api/version", None),
    (11434, "GET", "/api/generate", None),
    (11434, "HEAD", "/", None),
    (11434, "OPTIONS", "/api/chat", None),
    (8080, "POST", "/v1/chat/completions", CHAT),
    (8080, "POST", "/v1/chat/completions", {**CHAT, "stream": True}),
    (8080, "POST", "/v1/chat/completions", {"model": "tiny"}),
    (8080, "POST", "/tokenize", {"content": "Hi"}),
    (8080, "GET", "/", None),
    (8080, "GET", "/props", None),
]


def send(host, request, direct):
    port, method, path, body = request
    connection = http.client.HTTPConnection(host, port)
    connection.sock = socket.socket()
    if direct:
        connection.sock.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, OWN_HOPS)
    connection.sock.connect((host, port))
    connection.request(
        method, path, json.dumps(body) if isinstance(body, dict) else body,
        {"Origin": "http://localhost", "Accept-Encoding": "gzip"})
    response = connection.getresponse()
    assert (response.getheader("Drover-Backend") is None) == direct, request
    headers = [response.getheader(name) for name in (
        "Content-Type", "Content-Encoding", "Access-Control-Allow-Origin")]
    content = VOLATILE.sub(b"", response.read())
    connection.close()
    return response.status, headers, content


def main():
    host, count = sys.argv[1], int(sys.argv[2])
    for request in random.Random(1).choices(REQUESTS, k=count):
        direct = send(host, request, True)
        routed = send(host, request, False)
        assert direct == routed, (request, direct, routed)


main()
