"""Run NVIDIA Dynamo's simulator of GPU servers that batch their requests.

The simulator has continuous batching, a prefix cache and preemption.  Each
server consists of a worker and an HTTP frontend.  The speed 1 is the
simulator's own.
"""
from processes import Run, fetch, installed, kill
from scenes import Scene
from servers import FIRST_PORT, Servers

# Each lane has its own range of ports for servers and routers.
LANE_PORTS = 1000
DYNAMO_ROUTER_OFFSET = 20
CACHE_BLOCKS = 1200             # of 64 tokens
ENVIRONMENT = {
    "DYN_DISCOVERY_BACKEND": "file", "DYN_EVENT_PLANE": "zmq",
    "DYN_TCP_RPC_HOST": "127.0.0.1", "DYN_LOG": "warn", "HF_HUB_OFFLINE": "1",
    "DYN_IGNORE_OPENAI_FE_UNSUPPORTED_FIELDS": "1"}


def start_deployment(run: Run, port: int, speed: float, workers: int) -> None:
    """In front of several workers, the frontend is Dynamo's own router."""
    python = installed("dynamo") / "bin/python"
    environment = ENVIRONMENT | {"DYN_FILE_KV": str(run.work / f"kv{port}")}
    routing = ["--router-mode", "kv", "--router-min-initial-workers", workers]
    worker = run.start(
        python, "-m", "dynamo.mocker", "--model-name", "model0",
        "--model-path", installed("trained") / "smol",
        "--speedup-ratio", speed, "--num-workers", workers,
        "--num-gpu-blocks-override", CACHE_BLOCKS, **environment)
    frontend = run.start(
        python, "-m", "dynamo.frontend", "--http-host", "127.0.0.1",
        "--http-port", port, *(routing if workers > 1 else []), **environment)
    # An orderly shutdown takes a second for each process.
    run.callback(kill, worker)
    run.callback(kill, frontend)


def start_simulated(run: Run, speeds: tuple[float, ...], lane: int,
                    with_router: bool) -> Servers:
    first = FIRST_PORT + lane * LANE_PORTS
    if with_router:
        ports = [first + DYNAMO_ROUTER_OFFSET]
        start_deployment(run, ports[0], speeds[0], len(speeds))
    else:
        ports = [first + i for i in range(len(speeds))]
        for port, speed in zip(ports, speeds):
            start_deployment(run, port, speed, 1)
    for port in ports:
        run.wait_for("a simulated server", lambda: fetch(
            port, "/v1/chat/completions", {
                "model": "model0", "max_tokens": 1,
                "messages": [{"role": "user", "content": "Hi"}]}))
    return Servers(ports, [])


class Simulators:
    """Keeps simulated servers running until a scene needs other speeds."""

    def __init__(self) -> None:
        self.run: Run | None = None
        self.speeds: tuple[float, ...] = ()
        self.running: dict[tuple[int, bool], Servers] = {}

    def __enter__(self) -> "Simulators":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        if self.run:
            self.run.close()
        self.run, self.speeds, self.running = None, (), {}

    def get(self, scene: Scene, lane: int, with_router: bool) -> Servers:
        """Dynamo's router needs its own workers, which report their caches."""
        if scene.speeds != self.speeds:
            self.close()
            self.run, self.speeds = Run(), scene.speeds
        if (lane, with_router) not in self.running:
            self.running[lane, with_router] = start_simulated(
                self.run, scene.speeds, lane, with_router)
        return self.running[lane, with_router]
