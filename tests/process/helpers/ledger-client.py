"""ledger-client.py LEDGER STOP_FILE SEED

Send about one request per second to the local router, for mock-backend, until
STOP_FILE exists.  Append the outcome of each request to LEDGER as JSON.
"""
import http.client
import json
import os
import random
import sys
import threading
import time

TOKEN_MS = 50


def read_stream(response, entry):
    for line in response:
        if line.startswith(b"data: [DONE]"):
            entry["complete"] = "error" not in entry
        elif line.startswith(b"data: "):
            event = json.loads(line[6:])
            if "error" in event:
                entry["error"] = event["error"]
            for choice in event.get("choices", []):
                entry["tokens"] += bool(choice["delta"].get("content"))


def send(ledger, number, tokens):
    entry = {"at": time.time(), "status": 0, "complete": False, "tokens": 0}
    prompt = f"load {number} {tokens} {TOKEN_MS}"
    connection = http.client.HTTPConnection("127.0.0.1", 11435, timeout=400)
    try:
        connection.request("POST", "/v1/chat/completions", json.dumps({
            "model": "mock:latest", "stream": True,
            "messages": [{"role": "user", "content": prompt}]}),
            {"Content-Type": "application/json"})
        response = connection.getresponse()
        entry["status"] = response.status
        read_stream(response, entry)
    except (OSError, ValueError, http.client.HTTPException) as error:
        entry["error"] = repr(error)
    connection.close()
    entry["wanted"] = tokens
    os.write(ledger, json.dumps(entry).encode() + b"\n")


def main():
    path, stop, seed = sys.argv[1:]
    ledger = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
    draw = random.Random(seed)
    while not os.path.exists(stop):
        threading.Thread(target=send, args=(
            ledger, draw.getrandbits(48), draw.randint(8, 24))).start()
        time.sleep(draw.uniform(0.2, 1.8))


main()
