"""The log lines of Ollama and llama-server, as in the recordings of
tests/unit/serverlog."""
import contextlib
import itertools
import os
import time
from typing import Any, Callable, Iterator

from .transport import Refusal

TASKS = itertools.count()
ROUTINE = ("srv        update:  - cache state: 1 prompts, 0.014 MiB (limits: "
           "8192.000 MiB, 1024 tokens, 8120931 est)")


def write(line: str, output: int = 2) -> None:
    os.write(output, f"{line}\n".encode())


def write_access(request: Any, seconds: float) -> None:
    client = request.headers["X-Forwarded-For"] or request.client_address[0]
    write(f"[GIN] {time.strftime('%Y/%m/%d - %T')} | {request.status} | "
          f"{seconds * 1000:11.6f}ms | {client:>15} | {request.command:8} "
          f'"{request.target}"', output=1)


def write_message(level: str, source: str, text: str, keys: str = "") -> None:
    write(f"time={time.strftime('%FT%T.000Z', time.gmtime())} level={level} "
          f'source={source} msg="{text}" {keys}'.rstrip())


@contextlib.contextmanager
def task(job: Any, cached: int = 0,
         prefix: str = "") -> Iterator[Callable[[str, str], None]]:
    """Log a task of llama-server, which is cancelled if its client leaves.
    Yields a function that logs a further line about the task."""
    def slot(function: str, text: str) -> None:
        write(f"{prefix}slot {function:>12}: id  0 | task {number} | {text}")

    def timing(label: str, ms: float, tokens: int) -> None:
        slot("print_timing", f"{label:>11} time = {ms:10.2f} ms / {tokens:5} "
             f"tokens ({ms / tokens:8.2f} ms per token, "
             f"{tokens * 1000 / max(ms, 0.01):8.2f} tokens per second)")

    def release() -> None:
        slot("release", "stop processing: n_tokens = "
             f"{job.prompt_tokens + max(job.tokens - 1, 0)}, truncated = 0")

    number, start = next(TASKS), time.monotonic()
    slot("launch_slot_", "processing task, is_child = 0")
    try:
        yield slot
    except Refusal as refusal:
        write(f"{prefix}srv    send_error: task id = {number}, error: "
              f"{refusal.message}")
        slot("release", "stop processing: n_tokens = 0, truncated = 0")
        raise
    except ConnectionAbortedError:
        # The runner has died, and logs nothing more.
        raise
    except ConnectionError:
        write(f"{prefix}srv          stop: cancel task, id_task = {number}")
        release()
        raise
    prompt_ms = job.durations.get("prompt_eval_duration", 0) / 1e6
    if job.tokens:
        timing("prompt eval", prompt_ms, max(job.prompt_tokens - cached, 1))
        timing("eval", (time.monotonic() - start) * 1000 - prompt_ms,
               job.tokens)
    release()
