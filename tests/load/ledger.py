"""Read and compare ledgers, the clients' own records of their requests.

usage: ledger.py summary LEDGER...
       ledger.py served LEDGER PEER...
       ledger.py usage LEDGER <JSON

summary  Print the figures of all the requests as JSON.
served   Fail if more requests failed than in the best of the PEER ledgers.
usage    Fail unless the row of drover's usage report on standard input has the
         ledger's numbers of requests, errors and output tokens.

A ledger has one line for each request, with the fields of Entry.  open-load and
chat.py both write this format.
"""
import collections
import json
import math
import statistics
import sys
from collections.abc import Iterable, Sequence
from typing import NamedTuple

# The share of the best peer's throughput that a router must reach.
FLOOR = 0.97


class Entry(NamedTuple):
    id: int
    outcome: str                # one of OUTCOMES in load.h, or "left"
    status: int                 # 0 if no response arrived
    backend: str                # "????" if unknown
    start_us: int               # on the monotonic clock
    first_us: int               # first byte of the body, or 0
    end_us: int
    tokens: int                 # received, even if the request failed

    @property
    def served(self) -> bool:
        return self.outcome == "answered"

    def seconds_until(self, time_us: int) -> float:
        """A failed request never delivers, so its latency is infinite."""
        return (time_us - self.start_us) / 1e6 if self.served else math.inf

    @property
    def latency(self) -> float:
        return self.seconds_until(self.end_us)


class Summary(NamedTuple):
    """The times are in seconds.  Only served_mean omits failed requests."""
    requests: int
    failed: int
    outcomes: dict[str, int]
    tokens_per_second: float    # of complete responses
    mean: float
    served_mean: float
    p50: float
    p99: float
    first_p50: float
    first_p99: float


def append(path: str, entry: Entry) -> None:
    with open(path, "a") as file:
        file.write(" ".join(map(str, entry)) + "\n")


def read(path: str) -> list[Entry]:
    entries = []
    types = Entry.__annotations__.values()
    with open(path) as file:
        for number, line in enumerate(file, 1):
            try:
                entries.append(Entry(*(
                    convert(word) for convert, word in
                    zip(types, line.split(), strict=True))))
            except ValueError:
                raise ValueError(f"invalid line {number} of {path}: expected "
                                 + " ".join(Entry._fields)) from None
    if not entries:
        raise ValueError(f"invalid ledger {path}: expected at least one line")
    return entries


def percentile(values: Iterable[float], share: float) -> float:
    """Return the nearest rank, so that the result is an observed value."""
    ordered = sorted(values)
    return ordered[math.ceil(share * len(ordered)) - 1]


def duration(entries: Sequence[Entry]) -> float:
    return (max(entry.end_us for entry in entries) -
            min(entry.start_us for entry in entries)) / 1e6


def summarize(*runs: Sequence[Entry]) -> Summary:
    """Pool the requests of several runs, omitting the time between runs."""
    entries = [entry for run in runs for entry in run]
    served = [entry for entry in entries if entry.served]
    latencies = [entry.latency for entry in entries]
    firsts = [entry.seconds_until(entry.first_us) for entry in entries]
    return Summary(
        requests=len(entries), failed=len(entries) - len(served),
        outcomes=collections.Counter(entry.outcome for entry in entries),
        tokens_per_second=sum(entry.tokens for entry in served) /
        sum(map(duration, runs)),
        mean=statistics.fmean(latencies),
        served_mean=statistics.fmean(
            [entry.latency for entry in served] or [math.inf]),
        p50=percentile(latencies, 0.5), p99=percentile(latencies, 0.99),
        first_p50=percentile(firsts, 0.5), first_p99=percentile(firsts, 0.99))


def goodput(entries: Sequence[Entry], target: float) -> float:
    """Return the share of all requests that were complete within target."""
    return sum(entry.latency <= target for entry in entries) / len(entries)


def failure_rate(summary: Summary) -> float:
    return summary.failed / summary.requests


def rank(summary: Summary) -> tuple[float, float]:
    """Sort the best first: the fewest failures, then the most throughput."""
    return failure_rate(summary), -summary.tokens_per_second


def serves_as_many(summary: Summary, peer: Summary) -> bool:
    return failure_rate(summary) <= failure_rate(peer)


def holds_floor(summary: Summary, peer: Summary) -> bool:
    return (serves_as_many(summary, peer) and
            summary.tokens_per_second >= FLOOR * peer.tokens_per_second)


def count_usage(entries: Sequence[Entry]) -> dict[str, int]:
    """Return the fields that drover's usage report should have."""
    return {"requests": len(entries),
            "errors": sum(not entry.served for entry in entries),
            "output_tokens": sum(entry.tokens for entry in entries)}


def to_json(summary: Summary) -> str:
    return json.dumps({name: None if value == math.inf else value
                       for name, value in summary._asdict().items()})


def check_served(path: str, peers: Sequence[str]) -> bool:
    summaries = {name: summarize(read(name)) for name in (path, *peers)}
    for name, summary in summaries.items():
        print(f"{name}: {to_json(summary)}")
    return serves_as_many(summaries[path],
                          min((summaries[name] for name in peers), key=rank))


def check_usage(path: str) -> bool:
    expected = count_usage(read(path))
    row = json.load(sys.stdin)
    reported = {name: row.get(name) for name in expected}
    print(json.dumps({"usage": reported, "ledger": expected}))
    return reported == expected


def main(arguments: list[str]) -> int:
    match arguments:
        case ["summary", path, *others]:
            print(to_json(summarize(
                [entry for name in (path, *others) for entry in read(name)])))
            return 0
        case ["served", path, peer, *others]:
            return 0 if check_served(path, [peer, *others]) else 1
        case ["usage", path]:
            return 0 if check_usage(path) else 1
    print(__doc__, file=sys.stderr)
    return 64


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except (OSError, ValueError) as error:
        print(f"ledger.py: {error}", file=sys.stderr)
        sys.exit(2)
