"""Vary a run by its seed: draw a sample of nightly tests, and seed fuzzers."""

import hashlib

import schedule
from catalog import Test
from schedule import Timing

# The core seconds that the sample may reserve.  On two cores, it adds two to
# four minutes to a run, depending on their speed.
BUDGET_S = 270

# One test may neither delay the end of the run nor displace most others.
MAXIMUM_ELAPSED_S = 240
MAXIMUM_COST_S = BUDGET_S / 3


def draw_number(seed: str, test: Test) -> int:
    """Return a positive 31-bit number that no other test influences."""
    digest = hashlib.sha256(f"{seed} {test.name}".encode()).digest()
    return 1 + int.from_bytes(digest, "big") % (2**31 - 1)


def cost(test: Test, timing: Timing) -> float:
    """Return the core seconds that a test uses or keeps from other tests."""
    reserved = timing.elapsed * schedule.shares(test, timing) / schedule.SHARES
    return max(reserved, timing.cpu)


def is_eligible(test: Test, timing: Timing | None) -> bool:
    return (test.preset == "test" and "nightly" in test.labels
            and "heavy" not in test.labels
            and not test.properties.get("RUN_SERIAL")
            and timing is not None and timing.elapsed <= MAXIMUM_ELAPSED_S
            and cost(test, timing) <= MAXIMUM_COST_S)


def draw(tests: list[Test], timings: dict[str, Timing],
         seed: str) -> list[Test]:
    """Return nightly tests that together fit the budget."""
    drawn, left = [], BUDGET_S
    for test in sorted(tests, key=lambda test: draw_number(seed, test)):
        timing = timings.get(test.name)
        if is_eligible(test, timing) and cost(test, timing) <= left:
            drawn.append(test)
            left -= cost(test, timing)
    return drawn


def apply_seed(tests: list[Test], timings: dict[str, Timing],
               seed: str) -> None:
    """Label the sample, and give every test its own DROVER_TEST_SEED."""
    for test in draw(tests, timings, seed):
        test.labels.add("sample")
    for test in tests:
        test.properties.setdefault("ENVIRONMENT", []).append(
            f"DROVER_TEST_SEED={draw_number(seed, test)}")
