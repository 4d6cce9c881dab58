#!/usr/bin/env python3
"""A mock collector that validates OTLP/HTTP requests in JSON.

Usage: otlp-server.py PORT_FILE SEEN [HEADER]

Each span and log record is appended to SEEN as one line, with its resource.  A
request that violates opentelemetry-proto is recorded as {"wrong": ...}.
HEADER, such as "x-token: a", is required on every request.  While the file
SEEN.status exists, its content is used as the response status.
"""
import http.server
import json
import os
import re
import sys

KINDS = {"/v1/traces": ("resourceSpans", "scopeSpans", "spans"),
         "/v1/logs": ("resourceLogs", "scopeLogs", "logRecords")}
VALUES = {"stringValue": str, "boolValue": bool, "doubleValue": float,
          "intValue": str}
NANO = re.compile(r"[1-9][0-9]{18}")


def check(holds, what):
    if not holds:
        raise ValueError(what)


def attributes(listed):
    """Return attributes as a dict.  Require unique keys and known types."""
    found = {}
    for attribute in listed:
        check(set(attribute) == {"key", "value"}, attribute)
        (kind, value), = attribute["value"].items()
        check(type(value) is VALUES[kind], attribute)
        check(kind != "intValue" or re.fullmatch("-?[0-9]+", value), attribute)
        check(attribute["key"] not in found, attribute)
        found[attribute["key"]] = int(value) if kind == "intValue" else value
    return found


def check_span(span):
    for name, digits in (("traceId", 32), ("spanId", 16), ("parentSpanId", 16)):
        number = span.get(name, "1" * digits)
        check(re.fullmatch("[0-9a-f]{%d}" % digits, number), span)
        check(int(number, 16) != 0, span)
    check(span["name"] and span["kind"] in range(1, 6), span)
    check(span["status"].get("code", 0) in range(3), span)
    times = span["startTimeUnixNano"], span["endTimeUnixNano"]
    check(all(map(NANO.fullmatch, times)) and times[0] <= times[1], span)


def check_log(record):
    check(record["severityNumber"] in range(1, 25), record)
    check(NANO.fullmatch(record["timeUnixNano"]), record)
    check(record["body"]["stringValue"], record)


def records(path, body):
    """Yield the records of a request in the format of SEEN."""
    resources, scopes, items = KINDS[path]
    check(set(body) == {resources}, body)
    for resource in body[resources]:
        source = attributes(resource["resource"]["attributes"])
        for scope in resource[scopes]:
            check(scope["scope"]["name"], scope)
            for record in scope[items]:
                (check_span if items == "spans" else check_log)(record)
                record["attributes"] = attributes(record["attributes"])
                yield {"resource": source, items: record}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *arguments):
        pass

    def answer(self, status, body=b"{}"):
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        text = self.rfile.read(int(self.headers["Content-Length"]))
        if os.path.exists(sys.argv[2] + ".status"):
            with open(sys.argv[2] + ".status", encoding="ascii") as status:
                self.answer(int(status.read()))
            return
        name, _, value = (sys.argv + [":"])[3].partition(":")
        if name and self.headers[name] != value.strip():
            self.answer(401)
            return
        try:
            check(self.headers["Content-Type"] == "application/json", "type")
            lines = list(records(self.path, json.loads(text)))
        except (KeyError, TypeError, ValueError) as error:
            lines = [{"wrong": repr(error), "body": text.decode()}]
        with open(sys.argv[2], "a", encoding="utf-8") as seen:
            for line in lines:
                seen.write(json.dumps(line) + "\n")
        self.answer(200)


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
with open(sys.argv[1], "w", encoding="ascii") as port:
    port.write(str(server.server_port))
server.serve_forever()
