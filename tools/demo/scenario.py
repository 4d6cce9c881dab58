"""The models, servers and GPUs that the demo simulates.

The demo has two parts, of which DROVER_DEMO_PART selects one: a machine whose
clients call its Ollama directly, and a cluster whose clients use the routers.
"""
import os
from pathlib import Path
from typing import NamedTuple, Optional


class Model(NamedTuple):
    family: str
    parameters: str
    gib: float
    speed: float  # tokens a second for one request; 0 for embeddings
    demand: float  # mean requests a second in the cluster


class Server(NamedTuple):
    """One Ollama, which has one GPU to itself."""
    node: str
    gpu: int
    card: str
    gib: int
    watts: int
    loaded: tuple[str, ...]
    stored: tuple[str, ...] = ()
    required: str = ""  # the model that must stay loaded

    @property
    def name(self) -> str:
        return f"ollama{self.gpu}" if PART is CLUSTER else "ollama"


class Part(NamedTuple):
    servers: tuple[Server, ...]  # in the order in which they hang
    slots: int
    context: int
    output: tuple[int, int]  # the least and most tokens of a response
    delays: dict[str, int]  # of the events, in seconds
    # For a while, this server gets more slots than its GPU can hold.
    changed: Server
    # For a while, another program takes intruder_gib of this server's GPU,
    # which pushes a part of its first model into main memory.
    crowded: Server
    intruder_gib: int
    # Another program leaks memory on this server's GPU, until that is full.
    # Its node must load no model meanwhile, which would explain the growth.
    leaky: Optional[Server] = None


LLAMA, QWEN, GEMMA = "llama3.1:8b", "qwen3:32b", "gemma3:latest"
MISTRAL, NOMIC = "mistral:7b", "nomic-embed-text:latest"
SMALL_QWEN = "qwen3:14b"
MODELS = {
    LLAMA: Model("llama", "8.0B", 6.1, 105, 1.6),
    QWEN: Model("qwen3", "32.8B", 21.4, 42, 0.7),
    SMALL_QWEN: Model("qwen3", "14.8B", 11.2, 64, 0),
    GEMMA: Model("gemma3", "4.3B", 4.2, 140, 1.2),
    MISTRAL: Model("llama", "7.2B", 5.4, 115, 0.2),
    NOMIC: Model("nomic-bert", "137M", 0.6, 0, 1.0),
}

# The log names a running request's model only if one chat model is loaded.
DESKTOP = Server("demo", 0, "RTX 4090", 24, 450, (SMALL_QWEN, NOMIC),
                 (GEMMA, LLAMA), required=NOMIC)
MACHINE = Part((DESKTOP,), slots=2, context=32768, output=(200, 1100),
               delays=dict(UNLOAD=45, CROWD=150, HANG=300, CHANGE=420),
               changed=DESKTOP, crowded=DESKTOP, intruder_gib=16)

# The first has the only replica of a model, so that its hang affects clients.
# It is on n1, because the cores of the other nodes restart during the first
# half minute, when they become Raft members.
RACK = (
    Server("n1", 0, "RTX 4090", 24, 450, (LLAMA, MISTRAL, GEMMA)),
    Server("n2", 1, "RTX 4090", 24, 450, (GEMMA, NOMIC), (LLAMA,)),
    Server("n3", 0, "L40S", 48, 350, (QWEN, LLAMA)),
    Server("n2", 0, "RTX 4090", 24, 450, (LLAMA, GEMMA)),
    Server("n3", 1, "L40S", 48, 350, (QWEN, NOMIC)),
)
CLUSTER = Part(RACK, slots=8, context=8192, output=(40, 240),
               delays=dict(LEAK=0, HANG=30, CROWD=60, CHANGE=90),
               changed=RACK[3], crowded=RACK[4], intruder_gib=32, leaky=RACK[2])

PART = dict(machine=MACHINE, cluster=CLUSTER)[os.environ["DROVER_DEMO_PART"]]
SERVERS = PART.servers
NODES = sorted({server.node for server in SERVERS})
GPU_STEP_S = 0.5


def get_intruder_path(directory: Path, server: Server) -> Path:
    return directory / server.node / f"intruder{server.gpu}"


def find_intruder(directory: Path, server: Server) -> tuple[int, float]:
    """Return the ID and GiB of the other process on a GPU, or zeros."""
    try:
        pid, gib = get_intruder_path(directory, server).read_text().split()
    except OSError:
        return 0, 0
    return int(pid), float(gib)


def publish_gpu(directory: Path, server: Server, busy: float,
                gib: float, pid: int = 0) -> None:
    """Write the readings of a GPU for nvml.c.  Call it every GPU_STEP_S."""
    path = directory / server.node / f"gpu{server.gpu}"
    celsius = float(path.read_text().split()[3]) if path.exists() else 41
    celsius += (41 + 40 * busy - celsius) * 0.06
    watts = server.watts * (0.08 + 0.85 * busy)
    intruder, taken = find_intruder(directory, server)
    gib = min(gib, server.gib - taken)
    draft = path.with_suffix(f".{os.getpid()}")
    draft.write_text(f"{busy * 100:.0f} {(gib + taken) * 1024:.0f} "
                     f"{server.gib * 1024} "
                     f"{celsius:.2f} {watts:.0f} {server.watts} "
                     f"{pid} {intruder} {taken * 1024:.0f} {server.card}\n")
    draft.replace(path)
