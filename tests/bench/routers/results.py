"""Store the runs as lines of JSON, so that files can be continued or joined."""
import json
from collections.abc import Iterable
from typing import NamedTuple


class Key(NamedTuple):
    """What identifies a run."""
    scene: str
    router: str
    seed: int
    seconds: float | None
    stretch: float


def append(path: str, key: Key, result: dict) -> None:
    """Use one write, because several benchmarks may share the file."""
    with open(path, "ab", buffering=0) as file:
        file.write(json.dumps(result | key._asdict()).encode() + b"\n")


def read(paths: Iterable[str]) -> dict[Key, dict]:
    """If a run was repeated, return its latest result."""
    runs = []
    for path in paths:
        with open(path) as file:
            for number, line in enumerate(file, 1):
                try:
                    run = json.loads(line)
                    runs.append((Key(*(run[name] for name in Key._fields)),
                                 run))
                except (ValueError, KeyError, TypeError):
                    raise ValueError(f"invalid line {number} of {path}: "
                                     "expected a result of run.sh") from None
    return dict(sorted(runs, key=lambda pair: pair[1]["time"]))
