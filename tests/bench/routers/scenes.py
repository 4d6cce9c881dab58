"""The scenes of the benchmark, and their requests in guidellm's format."""
import dataclasses
import random
import statistics

# Each of these words is one token of the model.
WORDS = """the of and to in is for with on that by this from at as are was be
have not they one all can more when time will about many then them some would
make like into has look two write see number way could people than first water
been call who its now find long down day did get come made may part over new
sound take only little work know place year live back give most very after
thing our just name good man think say great where help through much""".split()


@dataclasses.dataclass(frozen=True)
class Scene:
    conversations: int
    seconds: float              # during which the conversations start
    target: float               # seconds within which a good response ends
    turns: int = 1
    pause: float = 0            # mean seconds between turns
    system_prompts: int = 1
    system_tokens: int = 4
    first_tokens: int = 60      # median of a conversation's first message
    later_tokens: int = 32
    output_tokens: int = 8
    streams: bool = True
    speeds: tuple = (1, 1)      # relative CPU quotas of the servers
    slots: int = 4
    models: tuple = (1,)        # relative popularity; several need Ollama
    fails: bool = False         # the first server is killed midway
    routers: int = 1

    @property
    def ollama(self):
        return len(self.models) > 1

    def stretched(self, factor):
        """Return the same load for servers that need factor times as long."""
        return dataclasses.replace(
            self, seconds=factor * self.seconds, target=factor * self.target,
            pause=factor * self.pause)


AGENTS = Scene(6, 0, 4.5, turns=5, system_tokens=128, first_tokens=32,
               output_tokens=12, streams=False)
CHATS = Scene(7, 16, 4.5, turns=4, pause=1, system_prompts=2,
              system_tokens=128, first_tokens=128, output_tokens=6)
SCENES = {
    "agents": AGENTS,
    "unequal-agents": dataclasses.replace(AGENTS, speeds=(1.4, 0.6)),
    "chats": CHATS,
    "unequal": Scene(28, 20, 3.3, speeds=(1.5, 0.5)),
    "swapping": Scene(24, 22, 4, first_tokens=24, models=(4, 1, 1), slots=2),
    "failing": Scene(16, 18, 3, first_tokens=32, output_tokens=12, fails=True),
    "overload": Scene(100, 28, 2, first_tokens=32, output_tokens=4, slots=2),
    "routers": dataclasses.replace(CHATS, routers=3),
}


def draw_lengths(rng, median, count):
    """Shuffle log-normal quantiles, so that all seeds offer the same work."""
    normal = statistics.NormalDist(0, 0.7)
    lengths = [max(2, round(median * 2 ** normal.inv_cdf((i + 0.5) / count)))
               for i in range(count)]
    rng.shuffle(lengths)
    return lengths


def make_conversations(scene, seed):
    """Return a list of data set rows for each model."""
    rng = random.Random(seed)
    count = scene.conversations

    def text(tokens):
        return " ".join(rng.choices(WORDS, k=tokens))

    systems = [text(scene.system_tokens) for _ in range(scene.system_prompts)]
    rows = [{"prefix_0": rng.choice(systems)} for _ in range(count)]
    times = [0] + sorted(rng.uniform(0, scene.seconds) for _ in rows[1:])
    for turn in range(scene.turns):
        prompts = draw_lengths(
            rng, scene.later_tokens if turn else scene.first_tokens, count)
        outputs = draw_lengths(rng, scene.output_tokens, count)
        for i, row in enumerate(rows):
            row[f"prompt_{turn}"] = text(prompts[i])
            row[f"output_tokens_count_{turn}"] = outputs[i]
            row[f"relative_timestamp_{turn}"] = float(times[i])
            times[i] += rng.uniform(0, 2 * scene.pause)
    owners = rng.sample(range(len(scene.models)), count, counts=[
        share * count // sum(scene.models) for share in scene.models])
    return [[row for row, owner in zip(rows, owners) if owner == model]
            for model in range(len(scene.models))]
