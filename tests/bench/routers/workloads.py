"""The two kinds of workload, and the conversations that they consist of."""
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
class Turn:
    """A request, which is not sent before the previous one has ended."""
    prompt: str
    output_tokens: int
    system: str | None = None   # starts a new context with this system prompt
    reply: str | None = None    # replaces the response in later requests
    due: float = 0              # earliest time, in seconds since the start
    pause: float = 0            # seconds since the previous response


@dataclasses.dataclass(frozen=True)
class Conversation:
    turns: list[Turn]
    model: int = 0


def draw_text(rng: random.Random, tokens: int) -> str:
    return " ".join(rng.choices(WORDS, k=tokens))


def draw_lengths(rng: random.Random, median: int, count: int) -> list[int]:
    """Shuffle log-normal quantiles, so that all seeds offer the same work."""
    normal = statistics.NormalDist(0, 0.7)
    lengths = [max(2, round(median * 2 ** normal.inv_cdf((i + 0.5) / count)))
               for i in range(count)]
    rng.shuffle(lengths)
    return lengths


@dataclasses.dataclass(frozen=True)
class Arrivals:
    """Conversations that start on schedule, however busy the servers are."""
    conversations: int
    seconds: float              # during which the conversations start
    turns: int = 1
    pause: float = 0            # mean seconds between the starts of turns
    system_prompts: int = 1
    system_tokens: int = 4
    first_tokens: int = 60      # median of a conversation's first message
    later_tokens: int = 32
    output_tokens: int = 8
    streams: bool = True
    models: tuple[int, ...] = (1,)      # relative popularity

    def draw(self, rng: random.Random,
             words: random.Random) -> list[Conversation]:
        """Draw the sizes and times from rng, and the text from words."""
        count = self.conversations
        systems = [draw_text(words, self.system_tokens)
                   for _ in range(self.system_prompts)]
        owners = rng.sample(range(len(self.models)), count, counts=[
            share * count // sum(self.models) for share in self.models])
        conversations = [Conversation([], model) for model in owners]
        times = [0, *sorted(rng.uniform(0, self.seconds) for _ in owners[1:])]
        for turn in range(self.turns):
            prompts = draw_lengths(
                rng, self.later_tokens if turn else self.first_tokens, count)
            outputs = draw_lengths(rng, self.output_tokens, count)
            for i, conversation in enumerate(conversations):
                conversation.turns.append(Turn(
                    draw_text(words, prompts[i]), outputs[i], due=times[i],
                    system=None if turn else rng.choice(systems)))
                times[i] += rng.uniform(0, 2 * self.pause)
        return conversations


@dataclasses.dataclass(frozen=True)
class Workers:
    """Clients that wait for each response.  Each pair is a uniform range."""
    clients: int
    turns: int
    system_tokens: tuple[int, int]
    output_tokens: tuple[int, int]
    prompt_tokens: tuple[int, int] = (10, 150)
    pause: float = 0            # mean seconds after a response
    keeps_context: bool = False
    streams: bool = True
    models: tuple[int, ...] = (1,)

    def draw_turn(self, rng: random.Random, words: random.Random,
                  first: bool) -> Turn:
        system = None
        if first or not self.keeps_context:
            system = draw_text(words, rng.randint(*self.system_tokens))
        output = rng.randint(*self.output_tokens)
        # A simulator generates random tokens, whose text has another length
        # when it is tokenized again.
        return Turn(draw_text(words, rng.randint(*self.prompt_tokens)), output,
                    system, reply=draw_text(words, output),
                    pause=rng.uniform(0, (8 if first else 2) * self.pause))

    def draw(self, rng: random.Random,
             words: random.Random) -> list[Conversation]:
        """Draw the sizes and times from rng, and the text from words."""
        return [Conversation([self.draw_turn(rng, words, turn == 0)
                              for turn in range(self.turns)])
                for _ in range(self.clients)]
