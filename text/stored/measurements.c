#include "text/stored/measurements.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "stored/stored_text.h"

static const char *const names[] = {
#define MEASUREMENT(NAME, name, help)	name,
#include "text/stored/measurements.def"
#undef MEASUREMENT
};

const char *
measurement_name(enum measurement_key key)
{
	return names[key];
}

void
measurements_set(struct measurements *set, enum measurement_key key,
    int64_t value)
{
	set->has[key] = true;
	set->value[key] = value < 0 ? 0 : MIN(value, MEASUREMENT_MAX);
}

double
measurements_scale(const struct measurements *set, enum measurement_key key,
    double divisor)
{
	return set->has[key] ? (double)set->value[key] / divisor : NAN;
}

static void
append_item(char encoded[MEASUREMENTS_BYTES], const char *name,
    const char *value)
{
	size_t length = strlen(encoded), space = MEASUREMENTS_BYTES - length;

	if (str_build(encoded + length, space, "%s%s=%s", length > 0 ? " " : "",
	    name, value) != 0)
		encoded[length] = '\0';
}

const char *
measurements_encode(const struct measurements *set,
    char encoded[MEASUREMENTS_BYTES])
{
	char digits[24];
	size_t key;

	encoded[0] = '\0';
	for (key = 0; key < MEASUREMENT_KEYS; key++) {
		if (!set->has[key])
			continue;
		str_setf(digits, sizeof(digits), "%" PRId64, set->value[key]);
		append_item(encoded, names[key], digits);
	}
	if (set->version[0] != '\0')
		append_item(encoded, "version", set->version);
	return encoded;
}

/* Return the item's value if it has this name, or NULL. */
static const char *
item_value(const char *item, const char *name)
{
	if (!str_has_prefix(item, name) || item[strlen(name)] != '=')
		return NULL;
	return item + strlen(name) + 1;
}

static void
decode_number(struct measurements *set, const char *item)
{
	const char *value;
	size_t key, digits;

	for (key = 0; key < MEASUREMENT_KEYS; key++) {
		value = item_value(item, names[key]);
		if (value == NULL)
			continue;
		digits = strspn(value, "0123456789");
		if (digits > 0 && digits == strcspn(value, " "))
			measurements_set(set, (enum measurement_key)key,
			    strtoll(value, NULL, 10));
	}
}

struct measurements
measurements_decode(const char *encoded)
{
	struct measurements set = { .version = "" };
	const char *item = encoded, *version;

	while (*item != '\0') {
		version = item_value(item, "version");
		if (version != NULL) {
			stored_copy(set.version, sizeof(set.version), version);
			break;
		}
		decode_number(&set, item);
		item += strcspn(item, " ");
		item += strspn(item, " ");
	}
	return set;
}
