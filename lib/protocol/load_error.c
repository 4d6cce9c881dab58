#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "errors/known_error.h"
#include "lib/hash.h"
#include "lib/json_scan.h"
#include "lib/str.h"
#include "lib/util.h"
#include "protocol/outcome.h"
#include "replica/name.h"
#include "rules/line.h"

/* A context up to this size is assumed not to cause a load failure. */
#define MODEST_CONTEXT		8192

struct load_options
load_options_parse(const struct json_index *body)
{
	static const char *const outer[] = { "options" };
	static const char *const names[] = { "num_ctx", "num_batch", "num_gpu",
		"main_gpu", "use_mmap", "use_mlock" };
	struct json_part options, values[ARRAY_SIZE(names)];
	struct load_options parsed = { 0 };
	char number[24];
	size_t i;
	int error;

	if (body->json.length == 0)
		return parsed;
	error = json_index_members(body, outer, &options, 1);
	if (error == 0 && json_part_none(options))
		return parsed;
	if (error == 0)
		error = json_members(options, names, values, ARRAY_SIZE(names),
		    NULL);
	/* The server may still find options in a body with duplicate keys. */
	if (error != 0)
		return (struct load_options){ 1, true };
	for (i = 0; i < ARRAY_SIZE(names); i++) {
		if (json_part_none(values[i]))
			continue;
		parsed.key = hash_mix(parsed.key + i +
		    name_hash(values[i].at, values[i].length)) | 1;
		if (i > 0 || values[i].length >= sizeof(number)) {
			parsed.demanding = true;
			continue;
		}
		memcpy(number, values[i].at, values[i].length);
		number[values[i].length] = '\0';
		parsed.demanding = !(strtod(number, NULL) >= 1 &&
		    strtod(number, NULL) <= MODEST_CONTEXT);
	}
	return parsed;
}

static void
copy_text(char *message, size_t size, const char *body, size_t length)
{
	size_t i;

	if (length >= size)
		length = size - 1;
	while (length > 0 && (unsigned char)body[length - 1] <= ' ')
		length--;
	for (i = 0; i < length; i++)
		message[i] = (char)((unsigned char)body[i] < ' ' ? ' ' :
		    body[i]);
	message[length] = '\0';
}

static bool
has_effect(const struct ticket_error *error, unsigned int effects)
{
	return known_error_find_effect(effects, error->message,
	    error->status) != NULL;
}

void
load_error_parse(struct ticket_error *error, int status, const char *body,
    size_t length, bool demanding)
{
	/* A stream can report an error after status 200. */
	error->status = status >= 500 ? status : 500;
	error->kind = TICKET_ERROR_OTHER;
	error->name = NULL;
	outcome_message(body, length, error->message, sizeof(error->message));
	if (error->message[0] == '\0')
		copy_text(error->message, sizeof(error->message), body, length);
	if (error->message[0] == '\0')
		str_fmt(error->message, sizeof(error->message),
		    "the response is empty or incomplete");
	line_make(error->message);
	error->is_crash = has_effect(error, ERROR_EFFECT_CRASH);
	if (has_effect(error, ERROR_EFFECT_LOAD))
		error->kind = TICKET_ERROR_LOAD;
	else if (has_effect(error, ERROR_EFFECT_LOAD_OPTIONS |
	    ERROR_EFFECT_GONE))
		error->kind = demanding ? TICKET_ERROR_OPTIONS :
		    TICKET_ERROR_LOAD;
}

bool
load_error_is_unreached(const struct ticket_error *error, bool was_loaded)
{
	return has_effect(error, ERROR_EFFECT_UNREACHED |
	    (was_loaded ? ERROR_EFFECT_GONE : 0));
}
