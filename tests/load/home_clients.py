"""The clients of an Ollama in a home, with seeded random schedules.

usage: home_clients.py relay LEDGER ADDRESS
       home_clients.py person SEED SECONDS
       home_clients.py editor SEED SECONDS LEDGER

relay   Pass the bytes between Open WebUI, which connects to 127.0.0.1, and the
        Ollama at ADDRESS unchanged, and record the requests.
person  Chat in Open WebUI, upload documents, and sometimes press Stop.
editor  Request completions and embeddings from the Ollama at 127.0.0.1, cancel
        many of them, and once mistype a model's name.

Each line of a ledger is a JSON object with the fields of ledger.Entry and those
that record() adds.
"""
import asyncio
import json
import math
import random
import sys
import time
import urllib.request
import uuid
from typing import Any

import chat
from ledger import Entry

PORT = 11434
WEBUI = "http://127.0.0.1:8080"
INFERENCE = ("/api/chat", "/api/generate", "/api/embed", "/v1/")
# A client gives up after this time.
TIMEOUT_S = 45
WORDS = "the a sheep dog field gate river counts crosses finds old wet".split()


def draw_text(draw: random.Random, least: int, most: int) -> str:
    return " ".join(draw.choices(WORDS, k=draw.randint(least, most)))


class Response(chat.Response):
    """Also keep the figures that the server reports in its last event."""

    def __init__(self) -> None:
        super().__init__()
        self.prompt_tokens: int | None = None
        self.generation_ns: int | None = None

    def parse_event(self, text: bytes) -> None:
        super().parse_event(text)
        event = json.loads(text)
        self.prompt_tokens = (event.get("usage") or {}).get(
            "prompt_tokens", event.get("prompt_eval_count", self.prompt_tokens))
        self.generation_ns = event.get("eval_duration", self.generation_ns)

    def count_tokens(self, body: Any) -> int:
        return len(self.parts) if self.usage is None else self.usage


def record(ledger: str, entry: Entry, path: str, body: dict[str, Any],
           response: Response) -> None:
    ttft_ms = None
    if entry.served and body.get("stream", "prompt" in body):
        ttft_ms = (entry.first_us - entry.start_us) / 1e3
    elif entry.served and response.generation_ns:
        ttft_ms = entry.latency * 1e3 - response.generation_ns / 1e6
    line = entry._asdict() | {
        "time": time.time() - (chat.now_us() - entry.start_us) / 1e6,
        "path": path, "model": body["model"].removesuffix(":latest"),
        "task": get_task(body), "prompt_tokens": response.prompt_tokens,
        "ttft_ms": ttft_ms}
    with open(ledger, "a") as file:
        file.write(json.dumps(line) + "\n")


def get_task(body: dict[str, Any]) -> str | None:
    """Recognize Open WebUI's own requests by the JSON that they ask for."""
    prompt = (body.get("messages") or [{}])[-1].get("content", "")
    return next((name for name in ("title", "tags", "follow_ups", "queries")
                 if f'"{name}":' in prompt), None)


class Relay:
    """One connection.  The ledger is made from copies of its bytes."""

    def __init__(self, ledger: str) -> None:
        self.ledger = ledger
        self.requests = asyncio.StreamReader()
        self.responses = asyncio.StreamReader()
        self.has_left = False

    @staticmethod
    async def forward(reader: asyncio.StreamReader,
                      writer: asyncio.StreamWriter,
                      copy: asyncio.StreamReader) -> None:
        try:
            while data := await reader.read(65536):
                writer.write(data)
                copy.feed_data(data)
        except ConnectionError:
            pass

    async def read_response(self, response: Response, is_counted: bool) -> str:
        outcome = "answered"
        try:
            if is_counted:
                outcome = await response.receive(self.responses, None)
            else:
                _, response.headers = await chat.read_head(self.responses)
            if response.status != 200:
                async for _ in chat.read_body(self.responses, response.headers):
                    pass
        except asyncio.IncompleteReadError:
            if response.has_error:
                return "broken"
            if not response.finished:
                return "left" if self.has_left else "cut"
        return outcome

    async def record_request(self) -> None:
        head = (await self.requests.readuntil(b"\r\n\r\n")).decode().lower()
        start_us, response = chat.now_us(), Response()
        method, path, _ = head.split(maxsplit=2)
        length = head.partition("content-length:")[2].split()[:1] or ["0"]
        data = await self.requests.readexactly(int(length[0]))
        is_counted = method == "post" and path.startswith(INFERENCE)
        outcome = await self.read_response(response, is_counted)
        if is_counted:
            body = json.loads(data)
            record(self.ledger, Entry(
                0, outcome, response.status, "????", start_us,
                response.first_us, chat.now_us(), response.count_tokens(body)),
                path, body, response)

    async def record_requests(self) -> None:
        try:
            while True:
                await self.record_request()
        except asyncio.IncompleteReadError:
            pass

    async def run(self, address: str, reader: asyncio.StreamReader,
                  writer: asyncio.StreamWriter) -> None:
        try:
            source, server = await asyncio.open_connection(address, PORT)
        except OSError:
            writer.close()
            return
        recorder = asyncio.create_task(self.record_requests())
        up = asyncio.create_task(self.forward(reader, server, self.requests))
        down = asyncio.create_task(self.forward(source, writer, self.responses))
        await asyncio.wait((up, down), return_when=asyncio.FIRST_COMPLETED)
        self.has_left = not down.done()
        for task, stream, copy in ((up, server, self.requests),
                                   (down, writer, self.responses)):
            task.cancel()
            stream.close()
            copy.feed_eof()
        await recorder


async def run_relay(ledger: str, address: str) -> None:
    # The event loop has only weak references to its tasks.
    relays = set()

    async def accept(reader: asyncio.StreamReader,
                     writer: asyncio.StreamWriter) -> None:
        relays.add(asyncio.current_task())
        await Relay(ledger).run(address, reader, writer)
        relays.remove(asyncio.current_task())

    server = await asyncio.start_server(accept, "127.0.0.1", PORT)
    print("listening", flush=True)
    await server.serve_forever()


class Person:
    """Make the calls that Open WebUI's page makes in a browser."""

    def __init__(self, seed: str) -> None:
        self.draw = random.Random(f"person {seed}")
        self.token = ""
        self.token = self.call("/api/v1/auths/signin",
                               {"email": "", "password": ""})["token"]

    def call(self, path: str, body: Any = None,
             media: str = "application/json") -> Any:
        if isinstance(body, dict):
            body = json.dumps(body).encode()
        request = urllib.request.Request(WEBUI + path, body, {
            "Content-Type": media, "Authorization": f"Bearer {self.token}"})
        with urllib.request.urlopen(request, timeout=TIMEOUT_S) as response:
            return json.load(response)

    def upload(self, text: str) -> dict[str, Any]:
        form = ('--part\r\nContent-Disposition: form-data; name="file"; '
                'filename="notes.txt"\r\nContent-Type: text/plain\r\n\r\n'
                f"{text}\r\n--part--\r\n")
        file = self.call("/api/v1/files/?process_in_background=false",
                         form.encode(), "multipart/form-data; boundary=part")
        return {"type": "file", "id": file["id"], "name": "notes.txt"}

    def wait_or_stop(self, chat_id: str, seconds: float) -> None:
        end = time.monotonic() + seconds
        while self.call(f"/api/tasks/chat/{chat_id}")["task_ids"]:
            if time.monotonic() >= end:
                self.call(f"/api/tasks/chat/{chat_id}/stop", {})
                return
            time.sleep(0.3)

    def converse(self, end: float) -> None:
        draw = self.draw
        model = draw.choices(["tiny:latest", "second:latest"], [2, 1])[0]
        document = draw_text(draw, 200, 900) if draw.random() < 0.25 else None
        turns = [(draw_text(draw, 4, 60), draw.randint(30, 400),
                  draw.uniform(0.3, 4) if draw.random() < 0.2 else None,
                  draw.uniform(2, 20)) for _ in range(draw.randint(1, 4))]
        self.call("/api/models?refresh=true")
        files = [self.upload(document)] if document else []
        chat_id = parent = None
        for text, limit, stop_s, pause_s in turns:
            question, answer = str(uuid.uuid4()), str(uuid.uuid4())
            message = {"role": "user", "content": text}
            chat_id = self.call("/api/chat/completions", {
                "model": model, "stream": True, "messages": [message],
                "session_id": "browser", "chat_id": chat_id, "id": answer,
                "parent_id": parent, "files": files,
                "user_message": message | {
                    "id": question, "parentId": parent, "childrenIds": [answer],
                    "models": [model]},
                # These models cannot call Open WebUI's built-in tools.
                "params": {"function_calling": "legacy",
                           "max_tokens": 1000 if stop_s else limit},
                "background_tasks": {"follow_up_generation": True} | (
                    {} if parent else {"title_generation": True,
                                       "tags_generation": True})})["chat_id"]
            parent = answer
            self.wait_or_stop(chat_id, stop_s or TIMEOUT_S)
            time.sleep(pause_s)
            if time.monotonic() >= end:
                return

    def run(self, end: float) -> None:
        while time.monotonic() < end:
            try:
                self.converse(end)
            except OSError as error:
                print(f"Open WebUI has failed: {error}", flush=True)
                time.sleep(5)


class Editor:
    def __init__(self, seed: str, ledger: str) -> None:
        self.draw = random.Random(f"editor {seed}")
        # The clock decides when the typo happens, so it has its own numbers.
        self.typo_draw = random.Random(f"typo {seed}")
        self.ledger = ledger

    async def send(self, path: str, body: dict[str, Any],
                   cancel_s: float | None = None) -> None:
        response = Response()
        entry, _ = await chat.send(0, PORT, body, path=path, agent="editor/1.0",
                                   timeout=cancel_s or TIMEOUT_S,
                                   response=response)
        if entry.outcome == "silent" and cancel_s:
            entry = entry._replace(
                outcome="answered" if response.finished else "left")
        record(self.ledger, entry, path, body, response)

    async def type_code(self) -> None:
        """Each keystroke cancels the completion that is under way."""
        draw = self.draw
        code = draw_text(draw, 50, 400)
        for _ in range(draw.randint(4, 14)):
            code += " " + draw_text(draw, 1, 3)
            cancel_s = draw.uniform(0.02, 0.6) if draw.random() < 0.5 else None
            await self.send("/api/generate", {
                "model": "coder", "prompt": code, "raw": True, "stream": True,
                "options": {"num_predict": draw.randint(20, 90)}}, cancel_s)
            await asyncio.sleep(draw.uniform(0.05, 2))
        # A cut stream can leak its slot until the model is unloaded
        # (ollama#17131).  An unload is not an inference request.
        await chat.send(0, PORT, {"model": "coder", "keep_alive": 0},
                        path="/api/generate", timeout=TIMEOUT_S)

    async def index_files(self) -> None:
        for _ in range(self.draw.randint(2, 10)):
            await self.send("/api/embed", {"model": "vectors", "input": [
                draw_text(self.draw, 10, 80)
                for _ in range(self.draw.randint(1, 4))]})

    async def ask(self, model: str = "tiny",
                  draw: random.Random | None = None) -> None:
        draw = draw or self.draw
        await self.send("/v1/chat/completions", {
            "model": model, "stream": True, "temperature": 2,
            "stream_options": {"include_usage": True},
            "max_tokens": draw.randint(30, 300),
            "messages": [{"role": "user",
                          "content": draw_text(draw, 20, 200)}]})

    async def mistype(self) -> None:
        draw = self.typo_draw
        for _ in range(draw.randint(1, 3)):
            await self.ask("tinny", draw)
            await asyncio.sleep(draw.uniform(3, 10))
        await self.ask("tiny", draw)

    async def run(self, end: float) -> None:
        """Shuffle rounds, so that even a short run has every activity."""
        activities = [self.type_code] * 5 + [self.ask] * 3 + [self.index_files]
        now = time.monotonic()
        typo = now + (end - now) * self.draw.uniform(0, 0.7)
        while True:
            for activity in self.draw.sample(activities, len(activities)):
                if time.monotonic() >= typo:
                    typo = math.inf
                    await self.mistype()
                await activity()
                await asyncio.sleep(self.draw.uniform(2, 25))
                if time.monotonic() >= end:
                    return


def main(arguments: list[str]) -> int:
    now = time.monotonic()
    match arguments:
        case ["relay", ledger, address]:
            asyncio.run(run_relay(ledger, address))
        case ["person", seed, seconds]:
            Person(seed).run(now + int(seconds))
        case ["editor", seed, seconds, ledger]:
            asyncio.run(Editor(seed, ledger).run(now + int(seconds)))
        case _:
            print(__doc__, file=sys.stderr)
            return 64
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
