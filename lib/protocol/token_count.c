#include "protocol/token_count.h"

#include <string.h>

#include "lib/byte_search.h"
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
	PROMPT_NATIVE,		/* llama-server's /completion */
	ANSWER_NATIVE,
	TOTAL,
	PROMPT_PER_SECOND,
	PROMPT_NS,
	PROMPT_MS,
	ANSWER_NS,
	ANSWER_MS,
	LOAD_NS,
	PROMPT_OPENAI_CACHED,
	NUMBERS
};

_Static_assert(NUMBERS == TOKEN_METER_COUNTS, "a meter holds every count");

enum meter_state {
	METER_BETWEEN,
	METER_STRING,
	METER_AFTER_STRING,
	METER_VALUE,		/* after the colon */
	METER_NUMBER,
	METER_TEXT		/* in a string of generated text */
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
	[PROMPT_NATIVE] = NAME("\"tokens_evaluated\""),
	[ANSWER_NATIVE] = NAME("\"tokens_predicted\""),
	[TOTAL] = NAME("\"total_tokens\""),
	[PROMPT_PER_SECOND] = NAME("\"prompt_per_second\""),
	[PROMPT_NS] = NAME("\"prompt_eval_duration\""),
	[PROMPT_MS] = NAME("\"prompt_ms\""),
	[ANSWER_NS] = NAME("\"eval_duration\""),
	[ANSWER_MS] = NAME("\"predicted_ms\""),
	[LOAD_NS] = NAME("\"load_duration\""),
	[PROMPT_OPENAI_CACHED] = NAME("\"cached_tokens\""),
};

/* The members that hold generated text. */
static const struct token_name texts[] = {
	NAME("\"content\""), NAME("\"response\""), NAME("\"text\""),
	NAME("\"thinking\""), NAME("\"reasoning\""),
	NAME("\"reasoning_content\""), NAME("\"delta\""),
	NAME("\"arguments\""), NAME("\"partial_json\""),
#undef NAME
};

static uint32_t
count_of(uint64_t number)
{
	return number < UINT32_MAX ? (uint32_t)number : UINT32_MAX;
}

/*
 * Of the names that the APIs have for a count, use the one with the largest
 * value.  A member of a tool call then cannot lower the count.
 */
static struct tokens
combine_counts(const uint64_t numbers[NUMBERS])
{
	uint64_t prompt = MAX(numbers[PROMPT_OLLAMA], numbers[PROMPT_OPENAI]);
	uint64_t output = MAX(numbers[ANSWER_OLLAMA], numbers[ANSWER_OPENAI]);

	prompt = MAX(prompt, numbers[PROMPT_AGENT] +
	    numbers[PROMPT_AGENT_CACHED] + numbers[PROMPT_AGENT_STORED]);
	output = MAX(output, numbers[ANSWER_AGENT]);
	if (prompt == 0 && output == 0) {
		prompt = MAX(numbers[PROMPT_NATIVE],
		    numbers[PROMPT_READ] + numbers[PROMPT_CACHED]);
		output = MAX(numbers[ANSWER_NATIVE], numbers[ANSWER_LLAMA]);
	}
	/* Some providers count reasoning only in the total. */
	if (numbers[TOTAL] > prompt + output && prompt > 0)
		output = numbers[TOTAL] - prompt;
	else if (numbers[TOTAL] > prompt + output)
		prompt = numbers[TOTAL] - output;
	return (struct tokens){ .prompt = count_of(prompt),
		.generated = count_of(output) };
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

uint32_t
token_meter_cached(const struct token_meter *meter)
{
	const uint64_t *numbers = meter->counts;

	return count_of(MAX(numbers[PROMPT_CACHED],
	    numbers[PROMPT_OPENAI_CACHED]) + numbers[PROMPT_AGENT_CACHED]);
}

struct tokens
token_meter_reported(const struct token_meter *meter)
{
	const uint64_t *numbers = meter->counts;
	struct tokens counts = combine_counts(numbers);

	counts.prompt_speed = prompt_speed(numbers);
	counts.report = (struct delay_report){
		.load_ms = (float)numbers[LOAD_NS] / 1e6f,
		.prompt_ms = (float)numbers[PROMPT_NS] / 1e6f +
		    (float)numbers[PROMPT_MS],
		.generation_ms = (float)numbers[ANSWER_NS] / 1e6f +
		    (float)numbers[ANSWER_MS],
		/* Of the servers that send a 0, only llama-server means it. */
		.cached = (float)token_meter_cached(meter) +
		    (float)(numbers[PROMPT_READ] > 0),
	};
	return counts;
}

/*
 * Return the weight of a byte of text in quarters of a token.  Many tokenizers
 * have a token for each digit and punctuation mark.
 */
static unsigned int
byte_weight(unsigned char byte)
{
	if (byte >= 0x80)
		return 2;
	return byte == ' ' || ((byte | ' ') >= 'a' && (byte | ' ') <= 'z') ?
	    1 : 4;
}

/*
 * Return the position of the quote that ends a string, or else the end of the
 * data.  A newline ends it too, as a comment may have an unpaired quote.
 */
static inline const char *
find_string_end(struct token_meter *meter, const char *at, const char *end)
{
	at += meter->escaped;
	meter->escaped = false;
	for (;;) {
		at = byte_search_control(at, end, '"', '\\');
		if (at == end || *at == '"' || *at == '\n')
			return at;
		if (*at++ != '\\')
			continue;
		meter->escaped = at == end;
		at += !meter->escaped;
	}
}

/* Return the index of a member's name in a list, or count. */
static inline size_t
find_name(struct json_part name, const struct token_name *list, size_t count)
{
	size_t i;

#pragma GCC unroll 32
	for (i = 0; i < count; i++)
		if (list[i].length == name.length + 2 &&
		    memcmp(list[i].text + 1, name.at, list[i].length - 2) == 0)
			break;
	return i;
}

static const char *
start_value(struct token_meter *meter, struct json_part name, const char *at)
{
	meter->state = METER_BETWEEN;
	if (*at == '"') {
		meter->state = find_name(name, texts, ARRAY_SIZE(texts)) <
		    ARRAY_SIZE(texts) ? METER_TEXT : METER_STRING;
		meter->name_length = 0;
		return at + 1;
	}
	/* A count of 0 is a placeholder, and does not replace another. */
	if (*at < '1' || *at > '9')
		return at;
	meter->which = (uint8_t)find_name(name, names, TOKEN_METER_COUNTS);
	meter->number = 0;
	if (meter->which < TOKEN_METER_COUNTS)
		meter->state = METER_NUMBER;
	return at;
}

/* Read on to the end of a string or of the data, and return that position. */
static const char *
scan_string(struct token_meter *meter, const char *start, const char *end)
{
	const char *at = find_string_end(meter, start, end);
	struct json_part name = { start, (size_t)(at - start) };
	size_t length;

	for (; meter->state == METER_TEXT && start < at; start++)
		meter->quarters += byte_weight((unsigned char)*start);
	/* A name needs no copy if it is whole and its value follows at once. */
	if (meter->name_length == 0 && end - at > 2 && at[1] == ':' &&
	    (unsigned char)at[2] > ' ')
		return start_value(meter, name, at + 2);
	/* Neither does a string that is followed by a comma: it is a value. */
	if (end - at > 1 && at[1] == ',') {
		meter->state = METER_BETWEEN;
		return at + 1;
	}
	length = MIN(name.length, sizeof(meter->name) - meter->name_length);
	memcpy(meter->name + meter->name_length, name.at, length);
	meter->name_length += (uint8_t)length;
	if (at == end)
		return end;
	meter->state = METER_AFTER_STRING;
	return at + 1;
}

static const char *
scan_number(struct token_meter *meter, const char *at, const char *end)
{
	uint64_t number = meter->number;

	for (; at < end && *at >= '0' && *at <= '9'; at++)
		number = MIN(number * 10 + (uint64_t)(*at - '0'), NUMBER_MAX);
	meter->number = number;
	if (at == end)
		return end;
	meter->counts[meter->which] = meter->number;
	if (meter->which == PROMPT_READ || meter->which == PROMPT_CACHED)
		meter->prompt_sum += count_of(meter->number);
	if (meter->which == ANSWER_LLAMA) {
		meter->generated_sum += count_of(meter->number);
		meter->timings++;
	}
	meter->state = METER_BETWEEN;
	return at;
}

void
token_meter_scan(struct token_meter *meter, const char *bytes, size_t length)
{
	const char *at = bytes, *end = bytes + length;

	while (at < end) {
		if (meter->state == METER_BETWEEN) {
			at += *at == ',' && end - at > 1;
			if (*at != '"')
				at = memchr(at, '"', (size_t)(end - at));
			if (at == NULL)
				return;
			at++;
			meter->state = METER_STRING;
			meter->name_length = 0;
		} else if (meter->state == METER_STRING ||
		    meter->state == METER_TEXT) {
			at = scan_string(meter, at, end);
		} else if (meter->state == METER_NUMBER) {
			at = scan_number(meter, at, end);
		} else if ((unsigned char)*at <= ' ') {
			at++;
		} else if (meter->state == METER_VALUE) {
			at = start_value(meter, (struct json_part){ meter->name,
			    meter->name_length }, at);
		} else if (*at == ':') {
			at++;
			meter->state = METER_VALUE;
		} else {
			meter->state = METER_BETWEEN;
		}
	}
}
