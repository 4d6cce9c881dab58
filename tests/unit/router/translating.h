/*
 * Helpers for testing how a translator converts requests and responses.
 */
#ifndef DROVER_TESTS_ROUTER_TRANSLATING_H
#define DROVER_TESTS_ROUTER_TRANSLATING_H

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "../suite.h"
#include "translate/translator.h"

#define EVENT(json)	"data: " json "\n\n"
#define DELTA(json)	EVENT("{\"choices\":[{\"delta\":" json "}]}")
#define END(reason)	EVENT("{\"choices\":[{\"delta\":{}," \
	"\"finish_reason\":\"" reason "\"}]}") \
	EVENT("{\"choices\":[],\"usage\":{\"prompt_tokens\":5," \
	"\"completion_tokens\":2}}") "data: [DONE]\n\n"

static struct translator *translator;
static uint32_t estimate = 7;	/* estimated prompt tokens */

/* Return the translated request, or NULL with the reason in *why. */
static json_t *
ask(const char *path, const char *body, bool ollama, const char **why)
{
	const struct translator_request request = { .path = path,
		.body = body, .length = strlen(body), .model = "tiny",
		.tokens = estimate, .ollama = ollama };
	const char *target = "";
	char *text = translator_make(&translator, &request, &target, why);
	json_t *made = text == NULL ? NULL : json_loads(text, 0, NULL);

	free(text);
	if (made != NULL)
		CU_ASSERT_STRING_EQUAL(target, "/v1/chat/completions");
	return made;
}

/* Return whether value equals the JSON in text, ignoring member order. */
static bool
is(const json_t *value, const char *text)
{
	json_t *wanted = json_loads(text, JSON_DECODE_ANY, NULL);
	bool same = wanted != NULL && json_equal(value, wanted);

	json_decref(wanted);
	return same;
}

/*
 * Translate a response in pieces of size bytes.  The caller frees the output.
 */
static char *
answer(int status, const char *events, size_t size)
{
	char *all = calloc(1, 1 << 16);
	const char *said;
	size_t at, length, left = strlen(events);

	translator_begin(translator, status);
	for (at = 0; left > 0; at += length, left -= length) {
		size_t got = 0;

		length = left < size ? left : size;
		said = translator_part(translator, events + at, length, &got);
		strncat(all, said, got);
	}
	said = translator_end(translator, &length);
	strncat(all, said, length);
	return all;
}

/*
 * Return the data of each event in a stream, checking that type matches name.
 */
static json_t *
events_of(const char *said)
{
	json_t *events = json_array(), *event;
	const char *at = said, *data;
	char name[64];

	while (sscanf(at, "event: %63s\n", name) == 1 &&
	    (data = strstr(at, "\ndata: ")) != NULL) {
		event = json_loads(data + 7, JSON_DISABLE_EOF_CHECK |
		    JSON_ALLOW_NUL, NULL);
		CU_ASSERT_PTR_NOT_NULL_FATAL(event);
		CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(event,
		    "type")), name);
		json_array_append_new(events, event);
		at = strstr(data, "\n\n") + 2;
	}
	CU_ASSERT_STRING_EQUAL(at, "");
	return events;
}

/* Return whether the event types match names, each followed by a space. */
static bool
are(const json_t *events, const char *names)
{
	const json_t *event;
	const char *type;
	size_t i;

	json_array_foreach(events, i, event) {
		type = json_string_value(json_object_get(event, "type"));
		if (strncmp(names, type, strlen(type)) != 0 ||
		    names[strlen(type)] != ' ')
			return false;
		names += strlen(type) + 1;
	}
	return names[0] == '\0';
}

/* Follow a path of member names and array indexes, terminated by "". */
static const json_t *
get(const json_t *value, const char *const *path)
{
	for (; path[0][0] != '\0'; path++)
		value = json_is_array(value) ? json_array_get(value,
		    (size_t)atoi(*path)) : json_object_get(value, *path);
	return value;
}
#define GET(value, ...)	get(value, (const char *const[]){ __VA_ARGS__, "" })

#endif
