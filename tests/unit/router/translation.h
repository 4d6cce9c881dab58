/* Helpers for the tests of translate.h. */
#ifndef DROVER_TESTS_ROUTER_TRANSLATION_H
#define DROVER_TESTS_ROUTER_TRANSLATION_H

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "../suite.h"
#include "indexed.h"
#include "translate/ollama.h"

static struct translation *translation;

/* Return the translated request, or NULL if it was rejected. */
static json_t *
ask(const char *path, const char *body, const char *wanted_target)
{
	const char *target = "", *why = NULL;
	char *text = translation_make(&translation, path, indexed(body),
	    "tiny", &target, &why);
	json_t *request = text == NULL ? NULL : json_loads(text, 0, NULL);

	free(text);
	CU_ASSERT_STRING_EQUAL(target, wanted_target);
	if (request == NULL)
		CU_ASSERT_PTR_NOT_NULL(why);
	return request;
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

#endif
