"""Fit the three costs of replay/engine.h to the benchmark's llama-server.

Each sample is a batch of equal requests.  The error is that of predicting each
sample from a fit to the others.
"""
import itertools
import json
import random
import time

import numpy

from processes import Run, fetch
from scenes import SCENES
from servers import FIRST_PORT, start_servers
from workloads import WORDS

# The costs of the server for which the scenes were written.
REFERENCE_MS = numpy.array([26, 24, 10.2])


def measure(batch, prompt, output):
    """Return the steps, output tokens and prompt tokens per millisecond."""
    started = time.monotonic()
    fetch(FIRST_PORT, "/completion", {
        "n_predict": output + 1, "ignore_eos": True, "temperature": 0,
        "prompt": [" ".join(random.choices(WORDS, k=prompt))
                   for _ in range(batch)]})
    work = numpy.array([output + 1, batch * output, batch * prompt])
    return work / (1000 * (time.monotonic() - started))


def fit(samples):
    return numpy.linalg.lstsq(samples, numpy.ones(len(samples)))[0]


def main():
    random.seed(1)
    with Run() as run:
        start_servers(run, SCENES["chats"], None)
        samples = numpy.array([measure(*sizes) for sizes in itertools.product(
            (1, 2, 4), (40, 160), (2, 24))])
    errors = [abs(sample @ fit(numpy.delete(samples, i, 0)) - 1)
              for i, sample in enumerate(samples)]
    print(json.dumps(dict(
        zip(("step_ms", "stream_ms", "prompt_token_ms"), fit(samples)),
        stretch=1 / numpy.median(samples @ REFERENCE_MS),
        median_error=numpy.median(errors), worst_error=max(errors))))


if __name__ == "__main__":
    main()
