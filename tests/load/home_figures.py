"""Compare drover's figures with the ledgers of home_clients.py.

usage: home_figures.py DIRECTORY

The directory has a ledger ADDRESS.ledger for each client, and drover's reports
in usage.txt, usage-{none,key,model}.json, requests.json and graph-METRIC.json.
Every figure is printed, and a line that starts with MISS marks each one that is
neither within 1% of the ledger nor shown as unknown.

If drover says that it does not know the model, result or tokens of N requests,
a figure may lack what N requests can contribute.

A server notices a cancellation late.  It generates a few more tokens, may begin
a response that the client does not see, or may not log the request at all.  A
figure that counts such requests is marked LIMIT if it is off by less than 15%.
"""
import json
import math
import re
import statistics
import sys
from collections import Counter
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

Row = dict[str, Any]
TOLERANCE = 0.01
KNOWN_LIMIT = 0.15
UNKNOWN = "(unknown)"
UNKNOWN_CLIENT = "(direct)"
# A row of drover belongs to a request if their times differ by less than this.
MATCH_S = 1.5


def get_state(entry: Row) -> str:
    if 400 <= entry["status"] < 500:
        return "refused"
    return {"answered": "done", "left": "cancelled"}.get(entry["outcome"],
                                                         "failed")


# What one request adds to each counter.
COUNTERS: dict[str, Callable[[Row], int]] = {
    "requests": lambda entry: 1,
    "failures": lambda entry: entry["state"] == "failed",
    "client_errors": lambda entry: entry["state"] == "refused",
    "abandoned": lambda entry: (entry["state"] == "cancelled" and
                                entry["status"] == 0),
    "output_tokens": lambda entry: entry["tokens"],
}
GRAPHS = {"requests": "requests", "errors": "failures",
          "abandoned": "abandoned", "tokens": "output_tokens"}


def read_ledgers(directory: Path) -> list[Row]:
    entries = [json.loads(line) | {"key": path.stem}
               for path in directory.glob("*.ledger")
               for line in path.read_text().splitlines()]
    for entry in entries:
        entry["state"] = get_state(entry)
        entry["duration_ms"] = (entry["end_us"] - entry["start_us"]) / 1e3
    return sorted(entries, key=lambda entry: entry["time"])


def sum_largest(values: Iterable[float], count: int) -> float:
    return sum(sorted(values, reverse=True)[:count])


def counts_cancelled(counter: str, entries: list[Row]) -> bool:
    return counter != "requests" and any(
        COUNTERS[counter](entry) for entry in entries
        if entry["state"] == "cancelled")


def judge(name: str, shown: float | None, truth: float,
          unknown: float = 0, has_cancelled: bool = False) -> None:
    """unknown is the most that drover has declared to be missing."""
    verdict = "ok"
    if shown is None:
        verdict, shown = "unknown", math.nan
    elif abs(shown - truth) > truth * TOLERANCE:
        is_declared = truth * (1 - TOLERANCE) - unknown <= shown < truth
        is_limit = has_cancelled and abs(shown - truth) < truth * KNOWN_LIMIT
        verdict = "unknown" if is_declared else "LIMIT" if is_limit else "MISS"
    difference = f" ({shown / truth - 1:+.2%})" if truth else ""
    print(f"{verdict:8}{name}: drover {shown:.1f}, ledger {truth:.1f}"
          f"{difference}")


def check_contents(entries: list[Row]) -> None:
    """A run that lacks a part of the workload proves nothing about it."""
    found = Counter(f"{entry['path']} {entry['state']}" for entry in entries)
    found.update(entry["task"] for entry in entries if entry["task"])
    found.update(entry["model"] for entry in entries)
    print("the ledger has", json.dumps(found, sort_keys=True))
    for part in ("/api/chat done", "/api/chat cancelled", "/api/embed done",
                 "/api/generate done", "/api/generate cancelled",
                 "/v1/chat/completions refused", "title", "tags", "second"):
        if not found[part]:
            print(f'MISS    the workload lacks "{part}"')
    for entry in entries:
        if entry["state"] == "failed":
            print("MISS    Ollama was not healthy:", json.dumps(entry))


def check_counters(name: str, row: Row, entries: list[Row],
                   elsewhere: int = 0) -> None:
    """elsewhere is the number of requests whose group drover does not know."""
    row = row | {"failures": row.get("errors", 0) - row.get("client_errors", 0)}
    for counter, count in COUNTERS.items():
        unknown = elsewhere
        if counter == "output_tokens":
            unknown += row.get("unmetered", 0)
        elif counter != "requests":
            unknown += row.get("unknown_results", 0)
        judge(f"{name}, {counter}", row.get(counter) or 0,
              sum(map(count, entries)),
              sum_largest(map(count, entries), unknown),
              counts_cancelled(counter, entries))


def check_means(name: str, row: Row, entries: list[Row]) -> None:
    for mean in ("duration_ms", "ttft_ms"):
        judge(f"{name}, mean {mean}", row[mean], statistics.fmean(
            entry[mean] for entry in entries
            if entry["state"] == "done" and entry[mean] is not None))


def omit_untimed(entries: list[Row], rows: list[Row], report: str) -> None:
    """Remove the times that the report says are not in its mean."""
    untimed = [entries[i] for i, j in pair(entries, rows).items()
               if rows[j]["state"] == "done" and rows[j]["ttft"] is None]
    notice = re.search(r"first token of (\d+) requests? is unknown", report)
    declared = int(notice[1]) if notice else 0
    print(f"the list has no ttft for {len(untimed)} complete requests, and the "
          f"usage report says so for {declared}")
    for entry in untimed[:declared]:
        entry["ttft_ms"] = None


def group(rows: list[Row], field: str) -> dict[str, Row]:
    return {row[field].removesuffix(":latest"): row for row in rows}


def check_usage(read: Callable[[str], Any], entries: list[Row]) -> None:
    total = read("usage-none")["total"]
    print("drover's total is", json.dumps(total))
    check_counters("usage", total, entries)
    check_means("usage", total, entries)
    rows = group(read("usage-key")["usage"], "key")
    # A task that fits the requests of several clients counts for neither.
    unowned = rows.pop(UNKNOWN_CLIENT, {})
    print(f"drover does not know the client of "
          f"{unowned.get('output_tokens', 0)} tokens")
    judge("usage of unknown clients, requests", unowned.get("requests", 0), 0)
    for key in sorted(rows.keys() | {entry["key"] for entry in entries}):
        own = [entry for entry in entries if entry["key"] == key]
        check_counters(f"usage of {key}", rows.get(key, {}), own)
        if own and key in rows:
            check_means(f"usage of {key}", rows[key], own)
    # A model that does not exist is reported as unknown.
    named = [entry for entry in entries if entry["status"] != 404]
    rows = group(read("usage-model")["usage"], "model")
    unnamed = max(0, rows.pop(UNKNOWN, {}).get("requests", 0) -
                  (len(entries) - len(named)))
    print(f"drover does not know the model of {unnamed} requests")
    for model in sorted(rows.keys() | {entry["model"] for entry in named}):
        check_counters(f"usage of {model}", rows.get(model, {}), [
            entry for entry in named if entry["model"] == model], unnamed)


def check_graphs(read: Callable[[str], Any], entries: list[Row]) -> None:
    unmetered = read("usage-none")["total"].get("unmetered", 0)
    for metric, counter in GRAPHS.items():
        graph, count = read(f"graph-{metric}"), COUNTERS[counter]
        step = graph["step_s"]
        values = {row[0]: row[1] for row in graph["curves"][0]["values"]}
        known = [value for value in values.values() if value is not None]
        gaps = [time for time, value in values.items() if value is None]
        unknown = sum(count(entry) for entry in entries if any(
            time <= entry["time"] + entry["duration_ms"] / 1e3 < time + step
            for time in gaps))
        if metric == "tokens":
            unknown += sum_largest(map(count, entries), unmetered)
        unknown += graph["curves"][0]["unknown_results"]
        judge(f"graph of {metric}", round(sum(known) * step) if known else None,
              sum(map(count, entries)), unknown,
              counts_cancelled(counter, entries))


def pair(entries: list[Row], rows: list[Row]) -> dict[int, int]:
    """Map each entry's index to that of the row with the nearest times."""
    candidates = sorted(
        (abs(offset) + abs(row["duration"] - entry["duration_ms"]) / 1e3, i, j)
        for i, entry in enumerate(entries) for j, row in enumerate(rows)
        if abs(offset := row["started"] / 1e9 - entry["time"]) < MATCH_S and
        (row["key"], row["endpoint"]) == (entry["key"], entry["path"]))
    pairs: dict[int, int] = {}
    used = set()
    for _, i, j in candidates:
        if i not in pairs and j not in used:
            pairs[i] = j
            used.add(j)
    return pairs


def print_differences(entries: list[Row], rows: list[Row]) -> None:
    """List the requests behind a miss.  Concurrent ones can be mismatched."""
    def brief(row: Row) -> str:
        return " ".join(str(row.get(name)) for name in (
            "time", "started", "path", "endpoint", "model", "state", "status",
            "tokens", "duration_ms", "duration", "why") if name in row)

    pairs = pair(entries, rows)
    for i, entry in enumerate(entries):
        row = rows[pairs[i]] if i in pairs else None
        if row is None:
            print("only in the ledger:", brief(entry))
        elif (row["state"] != entry["state"] or
              row["model"].removesuffix(":latest") not in (entry["model"],
                                                           UNKNOWN)):
            print("differs:", brief(entry), "|", brief(row))
    for j in sorted(set(range(len(rows))) - set(pairs.values())):
        print("only in drover:", brief(rows[j]))


def check_list(rows: list[Row], entries: list[Row]) -> None:
    shown = Counter(row["state"] for row in rows)
    truth = Counter(entry["state"] for entry in entries)
    judge("list, requests", len(rows), len(entries))
    for state in ("done", "cancelled", "refused", "failed"):
        judge(f"list, {state}", shown[state], truth[state], shown["unknown"],
              state == "cancelled")
    # A client learns the server's own counts only from a complete response.
    for field in ("prompt_tokens", "tokens"):
        sizes = [row[field] for row in rows if row["state"] == "done"]
        true_sizes = [entry[field] for entry in entries
                      if entry["state"] == "done"]
        judge(f"list, {field} of complete requests", sum(filter(None, sizes)),
              sum(true_sizes),
              sum_largest(true_sizes, sizes.count(None) + shown["unknown"]))
    print_differences(entries, rows)


def main() -> None:
    directory = Path(sys.argv[1])

    def read(name: str) -> Any:
        return json.loads((directory / f"{name}.json").read_text())

    entries = read_ledgers(directory)
    rows = read("requests")["requests"]
    check_contents(entries)
    omit_untimed(entries, rows, (directory / "usage.txt").read_text())
    check_usage(read, entries)
    check_graphs(read, entries)
    check_list(rows, entries)
    # The list has the server's counts for cancelled requests too.
    uncounted = sum(row["tokens"] is None and row["status"] == 200 and
                    row["endpoint"] != "/api/embed" for row in rows)
    judge("the list against usage, output_tokens",
          sum(row["tokens"] or 0 for row in rows),
          read("usage-none")["total"]["output_tokens"] or 0,
          sum_largest((entry["tokens"] for entry in entries), uncounted))


if __name__ == "__main__":
    main()
