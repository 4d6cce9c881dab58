"""A mock collector that validates OTLP/HTTP requests in JSON.

Usage: serve otlp PORT_FILE SEEN [HEADER]

Each span and log record is appended to SEEN as one line, with its resource.  A
request that violates opentelemetry-proto is recorded as {"wrong": ...}.
HEADER, such as "x-token: a", is required on every request.  While the file
SEEN.status exists, its content is used as the response status.  While SEEN.busy
is a link to an access log, each batch of spans appends the line of the request
"busy" to that log again, as if another request had finished in the meantime.
While SEEN.partial exists, each response reports one rejected span.
"""
import json
import os
import re

from .service import Service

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


class Server(Service):
    def __init__(self, port_file, seen, header=":"):
        self.port_file, self.seen, self.header = port_file, seen, header

    def handle(self, request):
        if os.path.exists(self.seen + ".status"):
            with open(self.seen + ".status", encoding="ascii") as status:
                request.reply({}, int(status.read()))
            return
        name, _, value = self.header.partition(":")
        if name and request.headers[name] != value.strip():
            request.reply({}, 401)
            return
        try:
            check(request.command == "POST", "method")
            check(request.headers["Content-Type"] == "application/json", "type")
            lines = list(records(request.path, json.loads(request.data)))
        except (KeyError, TypeError, ValueError) as error:
            lines = [{"wrong": repr(error), "body": request.text}]
        with open(self.seen, "a", encoding="utf-8") as seen:
            for line in lines:
                seen.write(json.dumps(line) + "\n")
        if request.path == "/v1/traces":
            self.repeat_request()
        partial = os.path.exists(self.seen + ".partial")
        request.reply({"partialSuccess": {"rejectedSpans": "1"}}
                      if partial and request.path == "/v1/traces" else {})

    def repeat_request(self) -> None:
        try:
            path = os.readlink(self.seen + ".busy")
        except FileNotFoundError:
            return
        with open(path, "a+b") as log:
            log.seek(0)
            log.write(next((line for line in log if b':"busy"' in line), b""))
