"""The scenes of the benchmark: a workload, its servers, and drover's peers."""
import dataclasses
import os
from dataclasses import replace

from workloads import Arrivals, Workers

STRETCH = float(os.environ.get("BENCH_STRETCH", 1))


@dataclasses.dataclass(frozen=True)
class Scene:
    workload: Arrivals | Workers
    peers: tuple[str, ...]      # the short form may use only the first two
    server: str = "llama-server"        # or "ollama" or "simulated"
    speeds: tuple[float, ...] = (1, 1)  # of each server; see servers.py
    slots: int = 4              # of a real server
    fails_at: float | None = None       # when the first server is killed
    routers: int = 1
    target: float | None = None         # latency that the routers are given
    lanes: int = 1              # runs that two cores can carry at once

    @property
    def simulated(self) -> bool:
        return self.server == "simulated"

    @property
    def stretch(self) -> float:
        """A simulated server has the same speed on every machine."""
        return 1 if self.simulated else STRETCH


AGENTS = Arrivals(6, 0, turns=5, system_tokens=128, first_tokens=32,
                  output_tokens=12, streams=False)
CHATS = Arrivals(7, 16, turns=4, pause=1, system_prompts=2, system_tokens=128,
                 first_tokens=128, output_tokens=6)
OVERLOAD = Arrivals(100, 28, first_tokens=32, output_tokens=4)
REAL = {
    "workers": Scene(
        Workers(16, 4, (2, 4), (6, 18), prompt_tokens=(4, 12), pause=0.5),
        ("direct", "haproxy"), "ollama", speeds=(2,), slots=1),
    "agents": Scene(AGENTS, ("direct", "vllm-router", "haproxy:4:hash")),
    "unequal-agents": Scene(AGENTS, ("direct", "vllm-router:2", "haproxy:4"),
                            speeds=(1.4, 0.6)),
    "chats": Scene(CHATS, ("direct", "vllm-router:2", "haproxy:4:hash")),
    "routers": Scene(CHATS, ("direct", "haproxy:4:hash", "vllm-router:2"),
                     routers=3),
    "unequal": Scene(Arrivals(28, 20), ("direct", "haproxy:1", "vllm-router:2"),
                     speeds=(1.5, 0.5)),
    "swapping": Scene(Arrivals(24, 22, first_tokens=24, models=(4, 1, 1)),
                      ("direct", "haproxy:2:hash"), "ollama", slots=2),
    "failing": Scene(Arrivals(16, 18, first_tokens=32, output_tokens=12),
                     ("direct", "haproxy:2", "vllm-router:2"), fails_at=9),
    "overload": Scene(OVERLOAD, ("direct", "haproxy:1", "vllm-router:2"),
                      slots=2),
    "overload-target": Scene(OVERLOAD, ("haproxy:1",), slots=2, target=2),
}

BATCH = Workers(256, 3, (100, 500), (20, 60))
CODING = Workers(48, 6, (1500, 5000), (20, 80), pause=1, keeps_context=True)
# Each workload with its lanes at the lower speed.  The simulators, the router
# and the clients together need about one core for 5,000 tokens per second.
SIMULATED_WORKLOADS = {
    "batch": (BATCH, 3),
    "batch-whole": (replace(BATCH, streams=False), 3),
    "crowd": (Workers(900, 2, (50, 200), (20, 60)), 1),
    "light": (replace(CODING, clients=12, system_tokens=(500, 3000)), 5),
    "agents": (CODING, 5),
    "overflow": (replace(CODING, clients=112, turns=5), 5),
}


def simulate(workload: Workers, speed: float, lanes: int) -> Scene:
    routers = ("haproxy", "vllm-router")
    if workload.keeps_context:
        routers = ("vllm-router", "haproxy")
    return Scene(workload, ("direct", *routers, "dynamo"), "simulated",
                 speeds=(speed,) * 4, lanes=lanes if speed < 1 else 1)


SIMULATED = {f"sim-{name}{suffix}": simulate(workload, speed, lanes)
             for suffix, speed in (("", 0.25), ("-fast", 1))
             for name, (workload, lanes) in SIMULATED_WORKLOADS.items()}
SCENES = REAL | SIMULATED
GROUPS = {"real": REAL, "simulated": SIMULATED}
