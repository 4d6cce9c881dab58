#include "router/protocol/token_count.h"

#include <string.h>

#include "lib/util.h"
#include "schedule/silence.h"

/* Largest number parsed; enough for decades in nanoseconds. */
#define NUMBER_MAX	(UINT64_MAX / 16)

enum number {
	PROMPT_OLLAMA,
	PROMPT_OPENAI,
	PROMPT_AGENT,		/* /v1/responses, /v1/messages */
	ANSWER_OLLAMA,
	ANSWER_OPENAI,
	ANSWER_AGENT,
	/* This and the next count tokens that PROMPT_AGENT excludes. */
	PROMPT_AGENT_CACHED,
	PROMPT_AGENT_STORED,
	/* llama-server's timings, since its streamed chats have no usage. */
	PROMPT_CACHED,
	PROMPT_READ,
	ANSWER_LLAMA,
	PROMPT_PER_SECOND,
	PROMPT_NS,
	PROMPT_MS,
	ANSWER_NS,
	ANSWER_MS,
	LOAD_NS,
	PROMPT_OPENAI_CACHED,
	NUMBERS
};

static const struct token_name {
	const char	*text;
	size_t		 length;
} names[NUMBERS] = {
#define NAME(text)	{ text, sizeof(text) - 1 }
	[PROMPT_OLLAMA] = NAME("\"prompt_eval_count\""),
	[PROMPT_OPENAI] = NAME("\"prompt_tokens\""),
	[PROMPT_AGENT] = NAME("\"input_tokens\""),
	[ANSWER_OLLAMA] = NAME("\"eval_count\""),
	[ANSWER_OPENAI] = NAME("\"completion_tokens\""),
	[ANSWER_AGENT] = NAME("\"output_tokens\""),
	[PROMPT_AGENT_CACHED] = NAME("\"cache_read_input_tokens\""),
	[PROMPT_AGENT_STORED] = NAME("\"cache_creation_input_tokens\""),
	[PROMPT_CACHED] = NAME("\"cache_n\""),
	[PROMPT_READ] = NAME("\"prompt_n\""),
	[ANSWER_LLAMA] = NAME("\"predicted_n\""),
	[PROMPT_PER_SECOND] = NAME("\"prompt_per_second\""),
	[PROMPT_NS] = NAME("\"prompt_eval_duration\""),
	[PROMPT_MS] = NAME("\"prompt_ms\""),
	[ANSWER_NS] = NAME("\"eval_duration\""),
	[ANSWER_MS] = NAME("\"predicted_ms\""),
	[LOAD_NS] = NAME("\"load_duration\""),
	[PROMPT_OPENAI_CACHED] = NAME("\"cached_tokens\""),
#undef NAME
};

/*
 * Identify the member name before a colon, or return NUMBERS.  Generated text
 * cannot match, because its quotes are escaped.
 */
static enum number
number_at(const char *text, const char *colon)
{
	size_t before = (size_t)(colon - text);
	enum number i;

	if (before < 3 || colon[-1] != '"')
		return NUMBERS;
	for (i = 0; i < NUMBERS; i++)
		if (before >= names[i].length &&
		    colon[-3] == names[i].text[names[i].length - 3] &&
		    memcmp(colon - names[i].length, names[i].text,
		    names[i].length) == 0)
			break;
	return i;
}

/* Find the last value of each name in a single pass. */
static void
read_numbers(const char *text, size_t length, uint64_t numbers[NUMBERS])
{
	const char *at = text, *end = text + length, *colon;
	enum number which;
	uint64_t number;

	memset(numbers, 0, NUMBERS * sizeof(numbers[0]));
	while ((colon = memchr(at, ':', (size_t)(end - at))) != NULL) {
		at = colon + 1;
		while (at < end && *at == ' ')
			at++;
		if (at == end || *at < '0' || *at > '9')
			continue;
		which = number_at(text, colon);
		if (which == NUMBERS)
			continue;
		for (number = 0; at < end && *at >= '0' && *at <= '9' &&
		    number < NUMBER_MAX; at++)
			number = number * 10 + (uint64_t)(*at - '0');
		numbers[which] = number;
	}
}

static uint32_t
count_of(uint64_t number)
{
	return number < UINT32_MAX ? (uint32_t)number : UINT32_MAX;
}

/* Return the first nonzero number in a range. */
static uint32_t
first_of(const uint64_t numbers[NUMBERS], enum number first, enum number last)
{
	while (first < last && numbers[first] == 0)
		first++;
	return count_of(numbers[first]);
}

static float
prompt_speed(const uint64_t numbers[NUMBERS])
{
	if (numbers[PROMPT_OLLAMA] > 0 && numbers[PROMPT_NS] > 0)
		return (float)numbers[PROMPT_OLLAMA] * 1e9f /
		    (float)numbers[PROMPT_NS];
	/* llama-server's speed is meaningless for a mostly cached prompt. */
	if (numbers[PROMPT_READ] < PROMPT_SPEED_TOKENS_MIN)
		return 0;
	return (float)numbers[PROMPT_PER_SECOND];
}

struct tokens
token_count_reported(const char *tail, size_t length)
{
	uint64_t numbers[NUMBERS];
	struct tokens counts;

	read_numbers(tail, length, numbers);
	numbers[PROMPT_AGENT] += numbers[PROMPT_AGENT_CACHED] +
	    numbers[PROMPT_AGENT_STORED];
	counts.prompt_speed = prompt_speed(numbers);
	counts.report = (struct delay_report){
		.load_ms = (float)numbers[LOAD_NS] / 1e6f,
		.prompt_ms = (float)numbers[PROMPT_NS] / 1e6f +
		    (float)numbers[PROMPT_MS],
		.generation_ms = (float)numbers[ANSWER_NS] / 1e6f +
		    (float)numbers[ANSWER_MS],
		/* Of the servers that send a 0, only llama-server means it. */
		.cached = (float)(MAX(numbers[PROMPT_CACHED],
		    numbers[PROMPT_OPENAI_CACHED]) +
		    numbers[PROMPT_AGENT_CACHED] + (numbers[PROMPT_READ] > 0)),
	};
	counts.prompt = first_of(numbers, PROMPT_OLLAMA, PROMPT_AGENT);
	counts.generated = first_of(numbers, ANSWER_OLLAMA, ANSWER_AGENT);
	if (counts.prompt > 0 || counts.generated > 0)
		return counts;
	counts.prompt = count_of((uint64_t)count_of(numbers[PROMPT_READ]) +
	    count_of(numbers[PROMPT_CACHED]));
	counts.generated = count_of(numbers[ANSWER_LLAMA]);
	return counts;
}
