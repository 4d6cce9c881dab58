/*
 * Tokenizers split a text into words, numbers, punctuation and white space
 * before they look up the pieces.  The estimate splits it into runs of similar
 * characters in the same way, and adds up their typical costs.
 */
#include "protocol/token_estimate.h"

#include <stdlib.h>

#include "lib/utf8.h"
#include "lib/util.h"

/* All costs are in hundredths of a token. */
#define TOKEN		UINT64_C(100)
/* A template adds these to a request, a message, and a call or its result. */
#define REQUEST_COST	(3 * TOKEN)
#define MESSAGE_COST	(5 * TOKEN)
#define CALL_COST	(14 * TOKEN)
/* The instructions for calling tools, and the object around each tool. */
#define TOOLS_COST	(80 * TOKEN)
#define TOOL_COST	(10 * TOKEN)
/* The punctuation around a key, a string and a container in formatted JSON. */
#define KEY_COST	170
#define STRING_COST	170
#define CONTAINER_COST	100
/* Values that are nested more deeply count as plain text. */
#define DEPTH_MAX	12

enum run_class {
#define RUN(NAME, ...)	RUN_##NAME,
#define RANGE(first, NAME)
#include "protocol/token_costs.def"
#undef RUN
#undef RANGE
	RUN_NONE
};

static const struct run_cost {
	uint16_t	start, joined, included, each;
} run_costs[] = {
#define RUN(NAME, ...)	{ __VA_ARGS__ },
#define RANGE(first, NAME)
#include "protocol/token_costs.def"
#undef RUN
#undef RANGE
};

static const struct {
	uint32_t	first;
	enum run_class	class;
} ranges[] = {
#define RUN(NAME, ...)
#define RANGE(first, NAME)	{ first, RUN_##NAME },
#include "protocol/token_costs.def"
#undef RUN
#undef RANGE
};

static enum run_class
classify_character(uint32_t code)
{
	size_t low = 0, high = ARRAY_SIZE(ranges), middle;

	if (code >= 'a' && code <= 'z')
		return RUN_LOWER;
	while (high - low > 1) {
		middle = low + (high - low) / 2;
		if (ranges[middle].first <= code)
			low = middle;
		else
			high = middle;
	}
	return ranges[low].class;
}

/* Decode a character of JSON text, and return its length in the text. */
static size_t
read_character(const char *at, size_t left, uint32_t *code)
{
	char digits[5] = "";

	if (at[0] != '\\' || left < 2) {
		left = utf8_decode(at, left, code);
		return MAX(left, 1);
	}
	if (at[1] != 'u' || left < 6) {
		*code = at[1] == 'n' || at[1] == 'r' ? '\n' :
		    at[1] == 't' ? '\t' : '"';
		return 2;
	}
	memcpy(digits, at + 2, 4);
	*code = (uint16_t)strtoul(digits, NULL, 16);
	if (*code < 0xd800 || *code > 0xdbff || left < 12)
		return 6;
	/* The first half of a surrogate pair determines the range. */
	*code = 0x10000 + ((*code - 0xd800) << 10);
	return 12;
}

/* Check whether a run tends to share a token with the run before it. */
static bool
is_joined(enum run_class class, enum run_class before, size_t before_length)
{
	if (class == RUN_NEWLINE)
		return before == RUN_PUNCTUATION;
	if (class == RUN_LOWER)
		return before == RUN_UPPER || before == RUN_ACCENTED ||
		    before == RUN_VIETNAMESE ||
		    (before == RUN_PUNCTUATION && before_length == 1);
	return before == RUN_SPACE && before_length == 1;
}

/* Return the cost of a string, or of the source text of any other value. */
static uint64_t
cost_text(struct json_part text)
{
	enum run_class class, current = RUN_NONE;
	size_t at = json_part_starts(text, '"') ? 1 : 0, run = 0;
	const size_t end = text.length - at;
	const struct run_cost *costs;
	uint64_t cost = 0;
	uint32_t code;

	while (at < end) {
		at += read_character(text.at + at, end - at, &code);
		class = classify_character(code);
		costs = &run_costs[class];
		if (class != current) {
			cost += is_joined(class, current, run) ? costs->joined :
			    costs->start;
			current = class;
			run = 0;
		}
		/* Indentation of any depth is a single token. */
		if (++run > costs->included && (class != RUN_SPACE || run == 2))
			cost += costs->each;
	}
	return cost;
}

uint64_t
token_estimate_text(struct json_part text)
{
	return cost_text(text) / TOKEN;
}

/* Return the cost of a value that the template prints as JSON. */
static uint64_t
cost_json(struct json_part value, int depth)
{
	struct json_part key, member;
	struct json_scan scan;
	uint64_t cost = CONTAINER_COST;

	if (value.at == NULL)
		return 0;
	if (depth > DEPTH_MAX || (value.at[0] != '{' && value.at[0] != '[') ||
	    json_scan_begin(&scan, value, value.at[0]) != 0)
		return cost_text(value) + STRING_COST;
	while (json_scan_next(&scan, &key, &member) > 0) {
		cost += cost_json(member, depth + 1);
		if (key.at != NULL)
			cost += cost_text(key) + KEY_COST;
	}
	return cost;
}

/* Return the URL or the data of an image or a file, in any of the APIs. */
static struct json_part
find_attachment(const struct json_index *item)
{
	const struct json_part url = json_index_get(item, "image_url");

	if (url.at == NULL)
		return json_part_get(json_index_get(item, "source"), "data");
	return url.at[0] == '{' ? json_part_get(url, "url") : url;
}

static bool
is_attachment(struct json_part type)
{
	static const char *const types[] = { "image", "image_url",
		"input_image", "file", "input_file", "input_audio", "base64" };

	for (size_t i = 0; i < ARRAY_SIZE(types); i++)
		if (json_part_is(type, types[i]))
			return true;
	return false;
}

/* Return the cost of a text, a message, a content block, or a list of them. */
static uint64_t
cost_content(struct json_part content, int depth)
{
	enum { TYPE, MEDIA_TYPE, DATA, ROLE, USE_ID, CALL_ID, INPUT, NAME };
	/*
	 * The members from NAME on hold content.  Signatures and cache markers
	 * do not reach the model.
	 */
	static const char *const names[] = { [TYPE] = "type",
		[MEDIA_TYPE] = "media_type", [DATA] = "data", [ROLE] = "role",
		[USE_ID] = "tool_use_id", [CALL_ID] = "call_id",
		[INPUT] = "input", [NAME] = "name", "content", "text",
		"thinking", "reasoning_content", "summary", "output",
		"arguments", "tool_calls", "function", "source" };
	struct json_part element, values[ARRAY_SIZE(names)];
	struct json_index item;
	uint64_t cost = 0;

	if (json_part_none(content))
		return 0;
	if (depth > DEPTH_MAX || (content.at[0] != '{' && content.at[0] != '['))
		return cost_text(content);
	JSON_EACH(element, content)
		cost += cost_content(element, depth + 1);
	if (content.at[0] == '[')
		return cost;
	/* Each lookup rescans an object with many members, so do only one. */
	(void)json_index_members(json_index_build(&item, content), names,
	    values, ARRAY_SIZE(names));
	if (is_attachment(values[TYPE]))
		return token_estimate_image(find_attachment(&item)) * TOKEN;
	for (size_t i = NAME; i < ARRAY_SIZE(names); i++)
		cost += cost_content(values[i], depth + 1);
	/* This is the source of a plain text document. */
	if (values[MEDIA_TYPE].at != NULL)
		cost += cost_text(values[DATA]);
	if (values[ROLE].at != NULL)
		cost += MESSAGE_COST;
	else if (values[NAME].at != NULL || values[USE_ID].at != NULL ||
	    values[CALL_ID].at != NULL)
		cost += CALL_COST;
	return cost + cost_json(values[INPUT], depth + 1);
}

uint64_t
token_estimate_request(const struct json_index *body)
{
	static const char *const prompts[] = { "system", "instructions",
		"messages", "input" };
	const struct json_part tools = json_index_get(body, "tools");
	struct json_part part;
	uint64_t cost = REQUEST_COST;

	for (size_t i = 0; i < ARRAY_SIZE(prompts); i++) {
		part = json_index_get(body, prompts[i]);
		cost += cost_content(part, 0);
		if (json_part_has_text(part))
			cost += MESSAGE_COST;
	}
	if (json_part_has_elements(tools))
		cost += TOOLS_COST;
	JSON_EACH(part, tools) {
		cost += cost_json(part, 0);
		/* A Chat Completions tool already has the outer object. */
		if (json_part_get(part, "function").at == NULL)
			cost += TOOL_COST;
	}
	return (cost + TOKEN / 2) / TOKEN;
}
