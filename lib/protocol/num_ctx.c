#include <ctype.h>
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/str.h"
#include "protocol/request_fields.h"

/* Ollama ignores an option whose name is in another case. */
static struct json_part
find_option(struct json_part options, const char *name)
{
	struct json_index index;

	if (options.at == NULL)
		return options;
	return json_index_exact(json_index_build(&index, options), name);
}

/* Return NaN if the text is too long.  Ollama accepts any notation. */
static double
parse_number(struct json_part number)
{
	char text[16];

	if (number.length >= sizeof(text))
		return NAN;
	str_setf(text, sizeof(text), "%.*s", (int)number.length, number.at);
	return text[0] == '-' || isdigit((unsigned char)text[0]) ?
	    strtod(text, NULL) : NAN;
}

static long
parse_num_ctx(struct json_part number)
{
	double tokens;

	if (json_part_none(number))
		return 0;
	tokens = parse_number(number);
	return tokens >= 1 && tokens < (double)LONG_MAX ? (long)tokens : -1;
}

long
num_ctx_get(const struct json_index *body)
{
	return parse_num_ctx(find_option(json_index_get(body, "options"),
	    "num_ctx"));
}

uint16_t
num_gpu_get(const struct json_index *body)
{
	struct json_part number = find_option(json_index_get(body, "options"),
	    "num_gpu");
	double layers = json_part_none(number) ? NAN : parse_number(number);

	return layers >= 0 ? (uint16_t)fmin(layers + 1, UINT16_MAX) : 0;
}

/* Return the size to set, or 0 to leave the request unchanged. */
static unsigned int
choose_size(const struct context *context, long tokens)
{
	if (context->fixed > 0)
		return tokens == context->fixed ? 0 : context->fixed;
	if (tokens == 0)
		tokens = context->plain;
	return tokens > 0 && tokens < context->loaded ? context->loaded : 0;
}

bool
num_ctx_set(struct context *context, const struct json_index *body,
    char text[CONTEXT_TEXT_BYTES], struct json_patch *patch)
{
	static const char *const names[] = { "options", "num_ctx" };
	struct json_part options, number = { 0 }, old;
	unsigned int tokens;
	long wanted;

	if (json_index_members(body, names, &options, 1) != 0 ||
	    (!json_part_none(options) &&
	    json_members(options, names + 1, &number, 1, NULL) != 0))
		return false;
	number = find_option(options, "num_ctx");
	wanted = parse_num_ctx(number);
	context->unspecified = wanted == 0;
	tokens = choose_size(context, wanted);
	if (tokens == 0)
		return false;
	if (options.at == NULL) {
		str_setf(text, CONTEXT_TEXT_BYTES,
		    "\"options\":{\"num_ctx\":%u},", tokens);
		old = json_part_inside(body->json);
	} else if (json_part_none(options)) {
		str_setf(text, CONTEXT_TEXT_BYTES, "{\"num_ctx\":%u}", tokens);
		old = options;
	} else if (number.at == NULL) {
		str_setf(text, CONTEXT_TEXT_BYTES, "\"num_ctx\":%u%s", tokens,
		    json_part_empty(options, '{') ? "" : ",");
		old = json_part_inside(options);
	} else {
		str_setf(text, CONTEXT_TEXT_BYTES, "%u", tokens);
		old = number;
	}
	*patch = (struct json_patch){ old, text };
	return true;
}
