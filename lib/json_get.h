/*
 * Read a member of a jansson object.  The object may be NULL, and a member of
 * the wrong type counts as missing.
 */
#ifndef DROVER_LIB_JSON_GET_H
#define DROVER_LIB_JSON_GET_H

#include <math.h>
#include <stdbool.h>

#include <jansson.h>

/* Returns NULL if the member is missing.  The object owns the string. */
static inline const char *
json_get_string(const json_t *object, const char *member)
{
	return json_string_value(json_object_get(object, member));
}

/* Like json_get_string(), but returns "" if the member is missing. */
static inline const char *
json_get_text(const json_t *object, const char *member)
{
	const char *text = json_get_string(object, member);

	return text == NULL ? "" : text;
}

/* Returns 0 if the member is missing. */
static inline json_int_t
json_get_integer(const json_t *object, const char *member)
{
	return json_integer_value(json_object_get(object, member));
}

/* Read an integer or a real.  Returns NaN if the member is missing. */
static inline double
json_get_number(const json_t *object, const char *member)
{
	const json_t *value = json_object_get(object, member);

	return json_is_number(value) ? json_number_value(value) : NAN;
}

/* Returns false if the member is missing. */
static inline bool
json_get_flag(const json_t *object, const char *member)
{
	const json_t *value = json_object_get(object, member);

	return json_is_true(value);
}

#endif
