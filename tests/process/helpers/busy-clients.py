#!/usr/bin/env python3
"""busy-clients.py PORT MODEL CLIENTS FILE

Keep CLIENTS short completions in flight until FILE exists, for at most an hour.
Print the counts and the longest latency, and fail if any request failed.
"""
import http.client
import json
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

LIMIT_S = 3600


def complete(port: int, model: str, prompt: str) -> bool:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=300)
    body = {"model": model, "prompt": prompt, "max_tokens": 32}
    try:
        connection.request("POST", "/v1/completions", json.dumps(body))
        response = connection.getresponse()
        text = response.read()
    except (OSError, http.client.HTTPException) as error:
        print(error, flush=True)
        return False
    finally:
        connection.close()
    if response.status != 200:
        print(response.status, text[:200], flush=True)
    return response.status == 200


def run_client(port: int, model: str, stop: str) -> list[tuple[bool, float]]:
    """Return the success and the latency of each request."""
    results = []
    end = time.monotonic() + LIMIT_S
    while not os.path.exists(stop) and time.monotonic() < end:
        start = time.monotonic()
        served = complete(port, model, f"{time.time_ns() % 9973} 1")
        results.append((served, time.monotonic() - start))
        if not served:
            time.sleep(0.5)
    return results


def main() -> int:
    port, model, count, stop = sys.argv[1:]
    with ThreadPoolExecutor(int(count)) as pool:
        clients = [pool.submit(run_client, int(port), model, stop)
                   for _ in range(int(count))]
    results = [result for client in clients for result in client.result()]
    failed = sum(not served for served, _ in results)
    longest = max(seconds for _, seconds in results)
    print(f"{failed} of {len(results)} requests failed; "
          f"the longest took {longest:.1f} s")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
