#include "router/protocol/request_fields.h"

#include <stdio.h>
#include <stdlib.h>

/*
 * Returns 0 if num_ctx is absent, or -1 if it is invalid, which is left for
 * the server to report.
 */
static long
parse_num_ctx(struct json_part options)
{
	static const char *const names[] = { "num_ctx" };
	struct json_part number = { 0 };
	char text[16];

	if (json_part_none(options))
		return 0;
	if (json_members(options, names, &number, 1, NULL) != 0)
		return -1;
	if (json_part_none(number))
		return 0;
	if (number.length >= sizeof(text))
		return -1;
	snprintf(text, sizeof(text), "%.*s", (int)number.length, number.at);
	return text[0] >= '1' && text[0] <= '9' ? strtol(text, NULL, 10) : -1;
}

static bool
patch_options(struct json_part options, unsigned int tokens,
    char text[CONTEXT_TEXT_BYTES], struct json_patch *patch)
{
	static const char *const names[] = { "num_ctx" };
	struct json_part number;

	if (json_members(options, names, &number, 1, NULL) != 0)
		return false;
	if (number.at != NULL) {
		snprintf(text, CONTEXT_TEXT_BYTES, "%u", tokens);
		*patch = (struct json_patch){ number, text };
	} else {
		snprintf(text, CONTEXT_TEXT_BYTES, "\"num_ctx\":%u%s", tokens,
		    json_part_empty(options, '{') ? "" : ",");
		*patch = (struct json_patch){ json_part_inside(options), text };
	}
	return true;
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
	static const char *const names[] = { "options" };
	struct json_part options;
	unsigned int tokens;
	long wanted;

	if (json_index_members(body, names, &options, 1) != 0)
		return false;
	wanted = parse_num_ctx(options);
	context->unspecified = wanted == 0;
	tokens = choose_size(context, wanted);
	if (tokens == 0)
		return false;
	if (options.at == NULL) {
		snprintf(text, CONTEXT_TEXT_BYTES,
		    "\"options\":{\"num_ctx\":%u},", tokens);
		*patch = (struct json_patch){ json_part_inside(body->json),
		    text };
		return true;
	}
	if (!json_part_none(options))
		return patch_options(options, tokens, text, patch);
	/* "options": null */
	snprintf(text, CONTEXT_TEXT_BYTES, "{\"num_ctx\":%u}", tokens);
	*patch = (struct json_patch){ options, text };
	return true;
}
