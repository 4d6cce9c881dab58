"""Send a request to a model server, and describe the result for a ledger.

Unlike open-load, this client sends any body and works with real servers.  It
understands the OpenAI and Ollama APIs, and opens a connection for each request.
"""
import asyncio
import json
import time
from collections.abc import AsyncIterator, Mapping
from typing import Any

from ledger import Entry


def now_us() -> int:
    return time.monotonic_ns() // 1000


async def read_head(reader: asyncio.StreamReader) -> tuple[int, dict[str, str]]:
    head = await reader.readuntil(b"\r\n\r\n")
    first, *lines = head.decode("latin-1").lower().strip().split("\r\n")
    _, status, *_ = first.split()
    fields = (line.partition(":") for line in lines)
    return int(status), {name: value.strip() for name, _, value in fields}


async def read_body(reader: asyncio.StreamReader,
                    headers: Mapping[str, str]) -> AsyncIterator[bytes]:
    if headers.get("transfer-encoding") == "chunked":
        while size := int(await reader.readuntil(b"\r\n"), 16):
            yield await reader.readexactly(size)
            await reader.readexactly(len(b"\r\n"))
    elif "content-length" in headers:
        yield await reader.readexactly(int(headers["content-length"]))
    else:
        while data := await reader.read(65536):
            yield data


class Response:
    """What has arrived of one response."""

    def __init__(self) -> None:
        self.status = 0
        self.headers: dict[str, str] = {}
        self.first_us = 0
        self.parts: list[str] = []
        self.usage: int | None = None
        self.finished = False
        self.has_error = False

    def parse_event(self, text: bytes) -> None:
        event = json.loads(text)
        self.has_error |= "error" in event
        self.finished |= bool(event.get("done"))
        self.usage = (event.get("usage") or {}).get(
            "completion_tokens", event.get("eval_count", self.usage))
        # Ollama's own API has at the top level what OpenAI's has in a choice.
        for choice in event.get("choices", [event]):
            self.finished |= bool(choice.get("finish_reason"))
            message = choice.get("delta") or choice.get("message") or {}
            if part := (message.get("content") or choice.get("text") or
                        choice.get("response")):
                self.parts.append(part)

    def parse_line(self, line: bytes) -> None:
        text = line.removeprefix(b"data:").strip()
        if text.startswith(b"{"):
            self.parse_event(text)

    async def receive(self, reader: asyncio.StreamReader,
                      leave_after: int | None) -> str:
        """Read the response, and return its outcome."""
        self.status, self.headers = await read_head(reader)
        if self.status != 200:
            return "refused" if self.status in (429, 503) else "failed"
        streams = self.headers.get("content-type", "").startswith(
            ("text/event-stream", "application/x-ndjson"))
        pending, chunks = b"", 0
        async for data in read_body(reader, self.headers):
            self.first_us = self.first_us or now_us()
            pending += data
            chunks += 1
            if streams:
                *lines, pending = pending.split(b"\n")
                for line in lines:
                    self.parse_line(line)
                if chunks == leave_after and not self.has_error:
                    return "left"
        if not streams:
            self.parse_event(pending)
        if self.has_error:
            return "broken"
        # Some routers end a broken stream as if it were complete.
        return "less" if streams and not self.finished else "answered"

    def count_tokens(self, body: Mapping[str, Any]) -> int:
        """Count a stream's events, unless the request asks for the usage.

        The count is then independent of drover, which can rewrite the usage.
        """
        if body.get("stream") and "stream_options" not in body:
            return len(self.parts)
        return len(self.parts) if self.usage is None else self.usage


def format_request(port: int, path: str, body: Mapping[str, Any],
                   key: str | None, agent: str | None,
                   headers: Mapping[str, str]) -> bytes:
    data = json.dumps(body).encode()
    lines = [f"POST {path} HTTP/1.1", f"Host: 127.0.0.1:{port}",
             "Content-Type: application/json", f"Content-Length: {len(data)}"]
    if key:
        lines.append(f"Authorization: Bearer {key}")
    if agent:
        lines.append(f"User-Agent: {agent}")
    lines += [f"{name}: {value}" for name, value in headers.items()]
    return "\r\n".join([*lines, "", ""]).encode() + data


async def send(number: int, port: int, body: Mapping[str, Any], *,
               timeout: float, path: str = "/v1/chat/completions",
               key: str | None = None, agent: str | None = None,
               headers: Mapping[str, str] | None = None,
               response: Response | None = None,
               leave_after: int | None = None) -> tuple[Entry, str]:
    """Send body to 127.0.0.1, and return the ledger entry and the text.

    timeout limits the whole request, in seconds.  The client disconnects after
    leave_after chunks of a stream.  A failure is an outcome, not an exception.
    A caller that needs the details passes a new Response to be filled in.
    """
    response, writer, start_us = response or Response(), None, now_us()
    try:
        async with asyncio.timeout(timeout):
            reader, writer = await asyncio.open_connection("127.0.0.1", port)
            writer.write(format_request(port, path, body, key, agent,
                                        headers or {}))
            outcome = await response.receive(reader, leave_after)
    except TimeoutError:
        outcome = "silent"
    except (OSError, asyncio.IncompleteReadError):
        if response.status:
            outcome = "cut"
        else:
            outcome = "lost" if writer else "unreached"
    except (ValueError, asyncio.LimitOverrunError):
        outcome = "wrong"
    finally:
        if writer:
            writer.close()
    entry = Entry(number, outcome, response.status, "????", start_us,
                  response.first_us, now_us(), response.count_tokens(body))
    return entry, "".join(response.parts)
