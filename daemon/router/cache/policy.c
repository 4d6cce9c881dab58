
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/util.h"
#include "router/cache/filter.h"

/*
 * From this value up, llama.cpp picks a random seed or truncates it to 32
 * bits.
 */
#define SEED_ANY	4294967295.0
#define AGE_S_MAX	INT32_MAX

static bool
is_word(const char *text, size_t length, const char *word)
{
	return length == strlen(word) && strncasecmp(text, word, length) == 0;
}

/* Parse an age in seconds and return it in ms, or 0 if it is not a number. */
static int64_t
read_age_ms(const char *text)
{
	long long seconds = strtoll(text + strspn(text, "=\""), NULL, 10);

	return 1000 * (seconds < 0 ? 0 : seconds > AGE_S_MAX ? AGE_S_MAX :
	    seconds);
}

void
cache_control_add(struct cache_control *control, const char *value)
{
	int64_t age_ms;
	size_t length;

	for (; *value != '\0'; value += strcspn(value, ",")) {
		value += strspn(value, ", \t");
		length = strcspn(value, "=, \t");
		age_ms = INT64_MAX;
		if (is_word(value, length, "no-store"))
			control->no_store = true;
		else if (is_word(value, length, "no-cache"))
			age_ms = 0;
		else if (is_word(value, length, "max-age"))
			age_ms = read_age_ms(value + length);
		control->age_ms = MIN(control->age_ms, age_ms);
	}
}

static bool
read_number(struct json_part part, double *number)
{
	char text[40], *end;

	if (part.at == NULL || part.length == 0 || part.length >= sizeof(text))
		return false;
	memcpy(text, part.at, part.length);
	text[part.length] = '\0';
	*number = strtod(text, &end);
	return *end == '\0';
}

bool
cache_request_is_deterministic(const char *path, const struct json_index *body)
{
	static const char *const options[] = { "options" };
	static const char *const names[] = { "temperature", "seed" };
	struct json_part settings, values[2];
	struct json_index nested;
	double number;

	if (strncmp(path, "/api/", 5) == 0) {
		if (json_index_members(body, options, &settings, 1) != 0)
			return false;
		body = json_index_build(&nested, settings);
	}
	if (json_index_members(body, names, values, 2) != 0)
		return false;
	/* Most servers ignore an option whose name is in another case. */
	values[0] = json_index_exact(body, names[0]);
	values[1] = json_index_exact(body, names[1]);
	if (read_number(values[0], &number) && number == 0)
		return true;
	/* These APIs have no seed. */
	if (strcmp(path, "/v1/messages") == 0 ||
	    strcmp(path, "/v1/responses") == 0)
		return false;
	return read_number(values[1], &number) && number >= 0 &&
	    number < SEED_ANY;
}

static bool
is_whole_list(struct json_part body)
{
	struct json_part none, value;
	struct json_scan scan;
	int result;

	if (json_scan_begin(&scan, body, '[') != 0)
		return false;
	do
		result = json_scan_next(&scan, &none, &value);
	while (result == 1);
	return result == 0 && json_scan_alone(&scan);
}

/*
 * Check that a response is complete and has no error. Ollama reports "done":
 * false if it has stopped a model that repeats itself.
 */
bool
cache_response_is_complete(struct json_part body)
{
	static const char *const names[] = { "error", "done" };
	struct json_part values[2];

	if (body.length == 0)
		return false;
	if (json_members(body, names, values, 2, NULL) != 0)
		return is_whole_list(body);
	return json_part_none(values[0]) &&
	    (values[1].at == NULL || values[1].at[0] == 't');
}
