"""Random courses of resource usage.

A course has one value per second: the share of the initial headroom that is in
use.  A failing course reaches 1 after the given time, and stops at OVERSHOOT.
"""
import itertools
import math

OVERSHOOT = 1.15


def steady(random, seconds):
    return [random.uniform(0.5, 1.5) for _ in range(seconds)]


def accelerating(random, seconds):
    power = random.uniform(0.3, 1)
    return [second ** power for second in range(seconds)]


def steps(random, seconds):
    period = seconds / random.uniform(7, 16)
    rates = []
    while len(rates) < seconds:
        rates.append(random.uniform(0.6, 1.4))
        rates += [0] * int(period * random.uniform(0.6, 1.4))
    return rates[:seconds]


def bursts(random, seconds):
    rates = []
    while len(rates) < seconds:
        rates += [random.uniform(0.5, 1.5)] * int(
            seconds * random.uniform(0.02, 0.08))
        rates += [0.05] * int(seconds * random.uniform(0.02, 0.12))
    return rates[:seconds]


def plateau(random, seconds):
    start = seconds * random.uniform(0.15, 0.6)
    end = start + seconds * random.uniform(0.1, 0.25)
    return [0 if start <= second < end else 1 for second in range(seconds)]


FAILING = [steady, steps, bursts, plateau, accelerating]


def failing_course(shape, random, seconds):
    sums = list(itertools.accumulate(shape(random, seconds)))
    tail = int((OVERSHOOT - 1) * seconds)
    return ([value / sums[-1] for value in sums] +
            [1 + second / seconds for second in range(tail)])


def job(random, seconds):
    """A download or a batch of clients, which stops growing by itself."""
    size = random.uniform(0.2, 0.6)
    duration = seconds * random.uniform(0.1, 0.6)
    return [size * min(second / duration, 1) for second in range(seconds)]


def rotation(random, seconds):
    """A log that is rotated, or a pool that is emptied periodically."""
    size = random.uniform(0.2, 0.5)
    period = seconds * random.uniform(0.2, 0.5)
    return [size * (second / period % 1) for second in range(seconds)]


def warming(random, seconds):
    """A cache or a pool that approaches its own limit."""
    size = random.uniform(0.4, 0.8)
    constant = seconds * random.uniform(0.1, 0.3)
    return [size * -math.expm1(-second / constant)
            for second in range(seconds)]
