/* Matches messages against the rows of known_errors.def. */
#include "errors/known_error.h"

#include <fnmatch.h>
#include <string.h>

#include "errors/change_topic.h"
#include "lib/error_words.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/capability.h"

/* Ollama passes on up to 8 KiB of its runner's output. */
#define MESSAGE_BYTES	9216

#define TEXT(phrase)	{ .text = (phrase), .form = ERROR_FORM_PHRASE }
#define GLOB(pattern)	{ .text = (pattern), .form = ERROR_FORM_GLOB }
#define ROUTE(pattern, EFFECT)						\
	{ .text = (pattern), .form = ERROR_FORM_EXACT_GLOB,		\
	    .effect = ERROR_EFFECT_##EFFECT }
#define BODY(phrase, EFFECT)						\
	{ .text = (phrase), .form = ERROR_FORM_PHRASE,			\
	    .effect = ERROR_EFFECT_##EFFECT }
#define DECLINE(pattern, EFFECT, least, most, capability)		\
	{ pattern, ERROR_FORM_GLOB, ERROR_EFFECT_##EFFECT, least, most,	\
	    capability }
#define QUOTA(pattern)		DECLINE(pattern, QUOTA, 429, 429, 0)
/* Status 500 is excluded: it means that the KV cache of all slots is full. */
#define OVERFLOW(pattern)	DECLINE(pattern, OVERFLOW, 200, 400, 0)
#define LACKS(pattern, WHAT)	DECLINE(pattern, LACKS, 200, 501, MODEL_##WHAT)
#define MATCH(...)							\
	.patterns = (const struct error_pattern[]){ __VA_ARGS__, TEXT(NULL) }

static const struct known_error rows[] = {
#define ERROR(word, SOURCE, VENDOR, CAUSE, RESTART, ACTION, clause, ...) \
	{ .name = (word), .sources = ERROR_IN_##SOURCE,			\
	    .vendor = ERROR_VENDOR_##VENDOR, .cause = DIAGNOSIS_##CAUSE, \
	    .restart = ERROR_RESTART_##RESTART,				\
	    .action = ERROR_ACTION_##ACTION, .summary = (clause), __VA_ARGS__ },
#define HARMLESS(phrase)
#include "errors/known_errors.def"
#undef ERROR
#undef HARMLESS
};

static const char *const harmless[] = {
#define ERROR(...)
#define HARMLESS(phrase)	phrase,
#include "errors/known_errors.def"
#undef ERROR
#undef HARMLESS
};

#define FOREACH_ROW(row)						\
	for (const struct known_error *row = rows;			\
	    (row) < rows + ARRAY_SIZE(rows); (row)++)
#define FOREACH_PATTERN(pattern, row)					\
	for (const struct error_pattern *pattern = (row)->patterns;	\
	    (pattern)->text != NULL; (pattern)++)

const struct known_error *
known_error_at(size_t index)
{
	return index < ARRAY_SIZE(rows) ? &rows[index] : NULL;
}

const struct known_error *
known_error_find(const char *name)
{
	FOREACH_ROW(row)
		if (name != NULL && strcmp(row->name, name) == 0)
			return row;
	return NULL;
}

bool
known_error_test_pattern(const struct error_pattern *pattern,
    const char *message, int status)
{
	if (pattern->most_status != 0 &&
	    (status < pattern->least_status || status > pattern->most_status))
		return false;
	if (pattern->form == ERROR_FORM_PHRASE)
		return strcasestr(message, pattern->text) != NULL;
	return fnmatch(pattern->text, message,
	    pattern->form == ERROR_FORM_GLOB ? FNM_CASEFOLD : 0) == 0;
}

static bool
row_matches(const struct known_error *row, enum error_source source,
    const char *message, int status)
{
	if ((row->sources & source) == 0)
		return false;
	FOREACH_PATTERN(pattern, row)
		if (known_error_test_pattern(pattern, message, status))
			return true;
	return false;
}

static void
cut_quotation(char *text)
{
	char *at = text;

	while (*at != '\0' && !error_words_starts_quotation(text, at))
		at++;
	*at = '\0';
}

const struct known_error *
known_error_match_response(const char *message, int status)
{
	char whole[MESSAGE_BYTES], own[MESSAGE_BYTES];

	/*
	 * A model's output, or the part of a request that a refusal repeats,
	 * can be about any error.  Neither says anything about the server.
	 */
	str_clip(whole, sizeof(whole), message);
	error_words_cut_output(whole, sizeof(whole));
	str_clip(own, sizeof(own), whole);
	if (status / 100 == 4)
		cut_quotation(own);
	FOREACH_ROW(row)
		if (row_matches(row, ERROR_IN_RESPONSE,
		    (row->traits & ERROR_OF_REQUEST) != 0 ? whole : own,
		    status != 0 ? status : 200))
			return row;
	return NULL;
}

const struct known_error *
known_error_match_log(const char *line)
{
	for (size_t i = 0; i < ARRAY_SIZE(harmless); i++)
		if (strstr(line, harmless[i]) != NULL)
			return NULL;
	FOREACH_ROW(row)
		if (row_matches(row, ERROR_IN_LOG, line, 0))
			return row;
	return NULL;
}

const struct known_error *
known_error_match_gpu(const char *line)
{
	FOREACH_ROW(row)
		if (known_error_is_of_gpu(row) &&
		    row_matches(row, ERROR_IN_LOG, line, 0))
			return row;
	return NULL;
}

const struct error_pattern *
known_error_find_effect(unsigned int effects, const char *message, int status)
{
	FOREACH_ROW(row)
		FOREACH_PATTERN(pattern, row)
			if ((pattern->effect & effects) != 0 &&
			    known_error_test_pattern(pattern, message, status))
				return pattern;
	return NULL;
}

const char *
known_error_search_body(enum error_effect effect, const char *body,
    size_t length)
{
	const char *found;

	if (length == 0)
		return NULL;
	FOREACH_ROW(row)
		FOREACH_PATTERN(pattern, row)
			if (pattern->effect == effect && (found = memmem(body,
			    length, pattern->text,
			    strlen(pattern->text))) != NULL)
				return found;
	return NULL;
}

void
known_error_advise(char advice[DIAGNOSIS_ADVICE_BYTES],
    const struct known_error *error, const struct error_context *context)
{
	error_action_write(advice, error->action, context);
}
