/* Only the common forms are read here.  jansson decides on everything else. */
#include "lib/json_load.h"

#include <stdint.h>
#include <string.h>

#include "lib/json_scan.h"

/* Each level scans its text again. */
#define DEPTH_MAX	8
/* This many digits cannot overflow an unsigned integer. */
#define DIGITS_MAX	19
#define NAME_BYTES	64

static bool
is_plain_string(struct json_part part)
{
	for (size_t i = 1; i + 1 < part.length; i++)
		if (part.at[i] < ' ' || part.at[i] > '~' || part.at[i] == '\\')
			return false;
	return part.at[0] == '"';
}

static json_t *
load_scalar(struct json_part part)
{
	uint64_t number = 0;
	size_t digits = 0;

	if (json_part_none(part))
		return json_null();
	if (is_plain_string(part))
		return json_stringn_nocheck(part.at + 1, part.length - 2);
	while (digits < part.length && digits < DIGITS_MAX &&
	    part.at[digits] >= '0' && part.at[digits] <= '9')
		number = 10 * number + (uint64_t)(part.at[digits++] - '0');
	if (digits > 0 && (digits == 1 || part.at[0] != '0') &&
	    number <= INT64_MAX) {
		if (part.length == digits)
			return json_integer((json_int_t)number);
		if (part.length == digits + 2 &&
		    memcmp(part.at + digits, ".0", 2) == 0)
			return json_real((double)number);
	}
	return json_loadb(part.at, part.length, JSON_DECODE_ANY, NULL);
}

static json_t *
load_container(struct json_part part, int depth)
{
	json_t *result = part.at[0] == '{' ? json_object() : json_array();
	struct json_part key, value;
	struct json_scan scan;
	int more = depth > DEPTH_MAX ? -1 :
	    json_scan_begin(&scan, part, part.at[0] == '{' ? '{' : '[');

	while (more >= 0 && (more = json_scan_next(&scan, &key, &value)) > 0) {
		char name[NAME_BYTES] = "";
		json_t *item;

		if (key.at != NULL) {
			if (key.length > sizeof(name) || !is_plain_string(key))
				break;
			memcpy(name, key.at + 1, key.length - 2);
		}
		item = value.at[0] == '{' || value.at[0] == '[' ?
		    load_container(value, depth + 1) : load_scalar(value);
		more = key.at == NULL ? json_array_append_new(result, item) :
		    json_object_set_new_nocheck(result, name, item);
	}
	if (more == 0 && json_scan_alone(&scan))
		return result;
	json_decref(result);
	return NULL;
}

json_t *
json_load_text(const char *text, size_t length)
{
	json_t *result = length == 0 ? NULL :
	    load_container((struct json_part){ text, length }, 0);

	return result != NULL ? result : json_loadb(text, length, 0, NULL);
}
