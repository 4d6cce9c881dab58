#include <sys/random.h>

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/json_get.h"
#include "lib/json_writer.h"
#include "lib/str.h"
#include "protocol/json_output.h"

/* The names of an error in each API.  NULL stands for the API's default. */
struct error_names {
	int		 status;
	const char	*openai_code, *anthropic, *server;
};

static const struct error_names *
find_names(int status)
{
	static const struct error_names all[] = {
		{ 401, "invalid_api_key", "authentication_error",
		    "authentication_error" },
		{ 403, "access_denied", "permission_error",
		    "permission_error" },
		{ 404, "model_not_found", "not_found_error",
		    "not_found_error" },
		{ 413, NULL, "request_too_large", NULL },
		{ 429, "rate_limit_exceeded", "rate_limit_error", NULL },
		{ 501, NULL, NULL, "not_supported_error" },
		{ 503, "overloaded", "overloaded_error", "unavailable_error" },
		{ 0 }
	};
	const struct error_names *names = all;

	while (names->status != 0 && names->status != status)
		names++;
	return names;
}

json_t *
openai_error(int status, const char *why)
{
	return json_pack("{s:{s:o, s:s, s:n, s:s?}}", "error", "message",
	    json_string_lossy(why), "type", status == 429 ? "rate_limit_error" :
	    status < 500 ? "invalid_request_error" : "server_error", "param",
	    "code", find_names(status)->openai_code);
}

/* https://docs.anthropic.com/en/api/errors */
json_t *
anthropic_error(int status, const char *why)
{
	const char *type = find_names(status)->anthropic;

	if (type == NULL)
		type = status < 500 ? "invalid_request_error" : "api_error";
	return json_pack("{s:s, s:{s:s, s:o}}", "type", "error", "error",
	    "type", type, "message", json_string_lossy(why));
}

json_t *
server_error(int status, const char *why)
{
	const char *type = find_names(status)->server;

	if (type == NULL)
		type = status < 500 ? "invalid_request_error" : "server_error";
	return json_pack("{s:{s:i, s:o, s:s}}", "error", "code", status,
	    "message", json_string_lossy(why), "type", type);
}

char *
json_output_text(json_t *data)
{
	char *text = data == NULL ? NULL : json_dumps(data, JSON_COMPACT);

	json_decref(data);
	return text;
}

void
sse_add_whole(struct json_writer *to, json_t *data)
{
	char *text = json_output_text(data);

	if (text == NULL)
		to->failed = true;
	else
		json_writer_text(to, text);
	free(text);
}

void
sse_add(struct json_writer *to, json_t *data)
{
	const char *type = json_get_string(data, "type");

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
	str_setf(id, SSE_ID_BYTES, "%s%08x%08x%08x", prefix, numbers[0],
	    numbers[1], numbers[2]);
}
