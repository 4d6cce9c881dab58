/*
 * Fuzz the translation of /v1/responses and /v1/messages.  The first input
 * line is the path, the second the request body, and the rest the server's
 * response.  The client's output must be valid JSON, a stream must end
 * properly, and the output's length must not depend on how the response is
 * split.
 */
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "fuzz.h"
#include "protocol/json_index.h"
#include "translate/profile.h"
#include "translate/translator.h"

static void
require(int condition)
{
	if (!condition)
		abort();
}

/* Make an exact-size copy, so that ASan detects overruns. */
static char *
copy_of(const char *bytes, size_t length)
{
	char *copy = malloc(length + 1);

	require(copy != NULL);
	memcpy(copy, bytes, length);
	copy[length] = '\0';
	return copy;
}

/* Each event's name must equal the type in its data. */
static void
check_events(const char *said, size_t length)
{
	static const char *const last[] = { "message_stop", "error",
		"response.completed", "response.incomplete",
		"response.failed" };
	const char *end = said + length, *line, *type = "";
	json_t *event = NULL;
	size_t i;

	while (said < end) {
		require(memcmp(said, "event: ", 7) == 0);
		line = memchr(said, '\n', (size_t)(end - said));
		require(line != NULL && memcmp(line, "\ndata: ", 7) == 0);
		json_decref(event);
		event = json_loadb(line + 7, (size_t)(end - line) - 7,
		    JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL, NULL);
		type = json_string_value(json_object_get(event, "type"));
		require(type != NULL && strlen(type) ==
		    (size_t)(line - said) - 7);
		require(memcmp(type, said + 7, strlen(type)) == 0);
		said = memmem(line, (size_t)(end - line), "\n\n", 2);
		require(said != NULL);
		said += 2;
	}
	for (i = 0; strcmp(type, last[i]) != 0; i++)
		require(i + 1 < sizeof(last) / sizeof(last[0]));
	json_decref(event);
}

/* Translate the response in pieces of that size.  Returns the output length. */
static size_t
answer(struct translator *translator, int status, const char *bytes,
    size_t length, size_t size)
{
	char *all = NULL;
	const char *said;
	size_t at, got, total = 0;
	json_t *whole;

	translator_begin(translator, status);
	for (at = 0; at <= length; at += size) {
		char *part = copy_of(bytes + at, length - at < size ?
		    length - at : size);

		said = translator_part(translator, part, length - at < size ?
		    length - at : size, &got);
		free(part);
		require(said != NULL);
		all = realloc(all, total + got + 1);
		memcpy(all + total, said, got);
		total += got;
	}
	said = translator_end(translator, &got);
	require(said != NULL);
	all = realloc(all, total + got + 1);
	memcpy(all + total, said, got);
	total += got;
	if (strcmp(translator_type(translator), "text/event-stream") == 0)
		check_events(all, total);
	else if (strcmp(translator_type(translator), "application/json") ==
	    0) {
		whole = json_loadb(all, total, JSON_ALLOW_NUL, NULL);
		require(whole != NULL);
		json_decref(whole);
	}
	free(all);
	return total;
}

/* The request must stay valid JSON, however the server refuses it. */
static void
check_adapted(const char *request, struct json_part error)
{
	struct adaptation adaptation = { .translated = true, .context = 64,
		.profile = profile_of_host("api.mistral.ai") };
	struct json_writer body = { 0 };
	struct json_part sent;

	do {
		body.length = 0;
		require(adapt_request(&adaptation,
		    (struct json_part){ request, strlen(request) }, &body));
		sent = (struct json_part){ body.bytes, body.length };
		require(json_syntax_error(sent) == NULL);
	} while (amend_request(&adaptation, sent, 400, error));
	json_writer_free(&body);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const paths[] = { "/v1/responses", "/v1/messages" };
	const char *text = (const char *)data, *body, *rest, *why = NULL;
	struct translator_request request = { .model = "tiny" };
	struct translator *translator = NULL;
	const char *target = NULL;
	char *line, *made;
	size_t i, length;

	body = size == 0 ? NULL : memchr(text, '\n', size);
	rest = body == NULL ? NULL : memchr(body + 1, '\n', size -
	    (size_t)(body + 1 - text));
	if (rest == NULL)
		return 0;
	for (i = 0; i + 1 < sizeof(paths) / sizeof(paths[0]) &&
	    (strlen(paths[i]) != (size_t)(body - text) ||
	    memcmp(paths[i], text, strlen(paths[i])) != 0); i++)
		;
	request.path = paths[i];
	request.length = (size_t)(rest - body) - 1;
	request.body = line = copy_of(body + 1, request.length);
	request.ollama = request.length % 2 == 0;
	made = translator_make(&translator, &request, &target, &why);
	free(line);
	if (made == NULL) {
		require(why != NULL);
		return 0;
	}
	require(json_syntax_error((struct json_part){ made,
	    strlen(made) }) == NULL);
	length = size - (size_t)(rest + 1 - text);
	check_adapted(made, (struct json_part){ rest + 1, length });
	free(made);
	size = answer(translator, 200, rest + 1, length, length + 1);
	require(answer(translator, 200, rest + 1, length, 7) == size);
	size = answer(translator, 500, rest + 1, length, length + 1);
	require(answer(translator, 500, rest + 1, length, 7) == size);
	translator_free(translator);
	return 0;
}
