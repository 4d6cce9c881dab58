#!/usr/bin/env python3
"""Measure the memory that translating large requests takes.

Usage: large-requests.py URL MODEL ROUTER-PID BYTES

Prints the growth of the router's peak resident size for each shape of request,
as a multiple of the body, and fails if it reaches five.  Smaller bodies are
allowed 24 MiB, because the allocator keeps some free memory for each thread.
"""
import sys
import urllib.error
import urllib.request

URL, MODEL, PID, SIZE = sys.argv[1:4] + [int(sys.argv[4])]
direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
USER = '{"role":"user","content":"a"}'
ONE = '"max_tokens":9,"messages":[{"role":"user","content":%s}]'
CALL = ('"max_tokens":9,"messages":[{"role":"assistant","content":'
        '[{"type":"tool_use","id":"a","name":"b","input":{"a":%s}}]}]')
# Each case has a path, the members with @ in place of the bulk data, and the
# unit from which that data is built.
SHAPES = {
    "chat, string": ("/api/chat", ONE % '"@"', "a b "),
    "chat, image": ("/api/chat", ONE % '"a","images":["@"]', "QU\\/D"),
    "chat, messages": ("/api/chat", f'"messages":[@{USER}]', USER + ","),
    "chat, empty messages": ("/api/chat", '"messages":[@{}]', "{},"),
    "generate, numbers": ("/api/generate", '"prompt":"a","context":[@1]',
                          "1,"),
    "embed, inputs": ("/api/embed", '"input":[@"a"]', '"a",'),
    "messages, string": ("/v1/messages", ONE % '"@"', "a b "),
    "messages, image": ("/v1/messages", ONE % '[{"type":"image","source":'
                        '{"type":"base64","data":"@"}}]', "QUJD"),
    "messages, messages": ("/v1/messages", '"max_tokens":9,"messages":'
                           f'[@{USER}]', USER + ","),
    "messages, numbers": ("/v1/messages", CALL % "[@1]", "1,"),
    "messages, escapes": ("/v1/messages", CALL % '"@"', "\\\\"),
    "responses, string": ("/v1/responses", '"instructions":"@"', "a b "),
    "responses, image": ("/v1/responses", '"input":[{"role":"user","content":'
                         '[{"type":"input_image","image_url":"@"}]}]', "QUJD"),
    "responses, messages": ("/v1/responses", f'"input":[@{USER}]', USER + ","),
    "responses, numbers": ("/v1/responses", '"input":"a","tools":[{"type":'
                           '"function","name":"a","parameters":{"enum":[@1]}'
                           '}]', "1,"),
}
REFUSED = {"chat, empty messages", "generate, numbers"}


def resident(name):
    with open(f"/proc/{PID}/status") as status:
        return next(1024 * int(line.split()[1]) for line in status
                    if line.startswith(name))


def post(path, body):
    try:
        with direct.open(URL + path, body, timeout=120) as response:
            response.read()
            return response.status
    except urllib.error.HTTPError as error:
        return error.code


def main():
    # Memory that the allocator keeps from an earlier request counts too.
    before = resident("VmRSS")
    for name, (path, members, unit) in SHAPES.items():
        bulk = members.replace("@", unit * (SIZE // len(unit)))
        body = f'{{"model":"{MODEL}","stream":true,{bulk}}}'.encode()
        with open(f"/proc/{PID}/clear_refs", "w") as peak:
            peak.write("5")
        status = post(path, body)
        growth = resident("VmHWM") - before
        print(f"{name}: {status}, {growth / len(body):.1f} times the body")
        if (growth >= max(5 * len(body), 24 << 20) or
                status != (400 if name in REFUSED else 200)):
            sys.exit(1)


main()
