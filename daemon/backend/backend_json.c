#include <math.h>
#include <string.h>

#include "backend/backend_json.h"
#include "backend/backend_text.h"
#include "lib/json_get.h"

/*
 * Return an upper bound on the number of values in text, without allocating.
 * For input such as "[[],[],...", jansson needs forty times the input size.
 */
static size_t
values_at_most(const char *text, size_t length)
{
	size_t i, values = 1;

	for (i = 0; i < length; i++)
		values += text[i] == ',' || text[i] == '[' || text[i] == '{';
	return values;
}

static json_t *
parse(const char *text, size_t length, size_t flags)
{
	if (values_at_most(text, length) > BACKEND_JSON_VALUES_MAX)
		return NULL;
	return json_loadb(text, length, flags, NULL);
}

json_t *
backend_json_parse(const char *text, size_t length)
{
	return parse(text, length, 0);
}

json_t *
backend_json_parse_tokens(const char *text, size_t length)
{
	return parse(text, length, JSON_ALLOW_NUL);
}

double
backend_json_amount(const json_t *object, const char *key)
{
	double number = json_get_number(object, key);

	return isfinite(number) && number >= 0 ? number : NAN;
}

void
backend_json_text(const json_t *object, const char *key, char *to, size_t size)
{
	const json_t *value = json_object_get(object, key);

	to[0] = '\0';
	if (json_is_string(value))
		backend_text_clean(to, size, json_string_value(value),
		    json_string_length(value));
}
