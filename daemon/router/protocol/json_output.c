#include <sys/random.h>

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/json_writer.h"
#include "lib/util.h"
#include "router/protocol/json_output.h"

struct status_type {
	int		 status;
	const char	*type;
};

/* Look up a status in a list that ends with status 0. */
static const char *
type_of(const struct status_type *types, int status, const char *usual)
{
	for (; types->status != 0; types++)
		if (types->status == status)
			return types->type;
	return usual;
}

json_t *
openai_error(int status, const char *why)
{
	static const struct {
		int		 status;
		const char	*type, *code;
	} kinds[] = {
		{ 401, "invalid_request_error", "invalid_api_key" },
		{ 403, "invalid_request_error", "access_denied" },
		{ 404, "invalid_request_error", "model_not_found" },
		{ 429, "rate_limit_error", "rate_limit_exceeded" },
		{ 503, "server_error", "overloaded" },
	};
	const char *type = status < 500 ? "invalid_request_error" :
	    "server_error", *code = NULL;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(kinds); i++)
		if (kinds[i].status == status) {
			type = kinds[i].type;
			code = kinds[i].code;
		}
	return json_pack("{s:{s:o, s:s, s:n, s:s?}}", "error", "message",
	    json_string_lossy(why), "type", type, "param", "code", code);
}

/* https://docs.anthropic.com/en/api/errors */
json_t *
anthropic_error(int status, const char *why)
{
	static const struct status_type types[] = {
		{ 401, "authentication_error" },
		{ 403, "permission_error" },
		{ 404, "not_found_error" },
		{ 413, "request_too_large" },
		{ 429, "rate_limit_error" },
		{ 503, "overloaded_error" },
		{ 0, NULL }
	};

	return json_pack("{s:s, s:{s:s, s:o}}", "type", "error", "error",
	    "type", type_of(types, status, status < 500 ?
	    "invalid_request_error" : "api_error"), "message",
	    json_string_lossy(why));
}

json_t *
server_error(int status, const char *why)
{
	static const struct status_type types[] = {
		{ 401, "authentication_error" },
		{ 403, "permission_error" },
		{ 404, "not_found_error" },
		{ 501, "not_supported_error" },
		{ 503, "unavailable_error" },
		{ 0, NULL }
	};

	return json_pack("{s:{s:i, s:o, s:s}}", "error", "code", status,
	    "message", json_string_lossy(why), "type", type_of(types, status,
	    status < 500 ? "invalid_request_error" : "server_error"));
}

void
sse_add_whole(struct json_writer *to, json_t *data)
{
	char *text = data == NULL ? NULL : json_dumps(data, JSON_COMPACT);

	if (text == NULL)
		to->failed = true;
	else
		json_writer_text(to, text);
	free(text);
	json_decref(data);
}

void
sse_add(struct json_writer *to, json_t *data)
{
	const char *type = json_string_value(json_object_get(data, "type"));

	json_writer_text(to, "event: ");
	json_writer_text(to, type != NULL ? type : "message");
	json_writer_text(to, "\ndata: ");
	sse_add_whole(to, data);
	json_writer_text(to, "\n\n");
}

void
sse_id(char id[SSE_ID_BYTES], const char *prefix)
{
	uint32_t numbers[3] = { 0, 0, 0 };

	/*
	 * Early in boot this can fail and yield duplicate IDs, which is
	 * harmless.
	 */
	(void)!getrandom(numbers, sizeof(numbers), GRND_NONBLOCK);
	snprintf(id, SSE_ID_BYTES, "%.14s%08x%08x%08x", prefix, numbers[0],
	    numbers[1], numbers[2]);
}
