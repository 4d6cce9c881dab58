/*
 * Fuzz the router's request body scanner.  For valid JSON, it must either
 * reject the body or find the same model name as an independent parser.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <jansson.h>

#include "fuzz.h"
#include "protocol/request_fields.h"
#include "protocol/token_estimate.h"

static void
require(int condition)
{
	if (!condition)
		abort();
}

/* Find "model" as Ollama does: ignore case and use the last match. */
static const json_t *
model_of(json_t *object)
{
	const json_t *model = NULL;
	const char *key;
	json_t *value;

	json_object_foreach(object, key, value)
		if (strcasecmp(key, "model") == 0)
			model = value;
	return model;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct request_fields fields;
	const char *why = NULL;
	const json_t *model;
	json_t *object;
	char *body;
	int status;

	/* Use an exact-size copy, so that ASan detects overruns. */
	body = malloc(size + (size == 0));
	require(body != NULL);
	if (size > 0)
		memcpy(body, data, size);
	status = fields_read(&fields, body, size, &why);
	require(status == 0 || status == 400 || status == 404);
	require(status == 0 || why != NULL);
	require(strlen(fields.model) < sizeof(fields.model));
	if (status == 0)
		require(token_estimate_request(&fields.index) > 0);
	object = json_loadb(body, size, JSON_ALLOW_NUL, NULL);
	if (json_is_object(object) && status == 0) {
		model = model_of(object);
		/*
		 * If the router finds no model, neither may the other parser.
		 */
		if (fields.model[0] == '\0')
			require(model == NULL || json_is_null(model) ||
			    (json_is_string(model) &&
			    json_string_length(model) == 0));
		else
			require(json_is_string(model) && strcmp(
			    json_string_value(model), fields.model) == 0);
	}
	json_decref(object);
	free(body);
	return 0;
}
