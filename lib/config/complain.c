#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/loader.h"
#include "config/schema.h"
#include "lib/spelling.h"
#include "lib/str.h"
#include "lib/vec.h"

#define FILE_CHARACTERS_MAX	160

static struct config_error *
error_new(struct diagnostics *diagnostics)
{
	struct config_errors *errors = diagnostics->errors;
	struct config_error *error = vec_append(&errors->errors,
	    &errors->count, &errors->capacity);

	diagnostics->error = error == NULL ? -ENOMEM : -EINVAL;
	return error;
}

/* Write "FILE:LINE:COLUMN: ".  A long path is shortened from the left. */
static void
write_position(const struct diagnostics *diagnostics, const struct mark *mark,
    char *text, size_t size)
{
	const char *file = diagnostics->file;
	size_t length = strlen(file);

	if (length > FILE_CHARACTERS_MAX)
		file += length - FILE_CHARACTERS_MAX;
	str_fmt(text, size, "%s%s:", file != diagnostics->file ? "..." : "",
	    file);
	if (mark->line != 0)
		str_add(text, size, "%u:%u:", mark->line, mark->column);
	str_add(text, size, " ");
}

/* Keep the message on one printable line, whatever the file name contains. */
static void
make_printable(char *text)
{
	for (; *text != '\0'; text++)
		if ((unsigned char)*text < 0x20 || *text == 0x7f)
			*text = '?';
}

void
complain(struct diagnostics *diagnostics, const struct mark *mark,
    const char *format, ...)
{
	static const struct mark nowhere;
	bool last = diagnostics->errors->count == CONFIG_ERRORS_MAX;
	struct config_error *error;
	va_list arguments;

	if (diagnostics->errors->count > CONFIG_ERRORS_MAX)
		return;
	error = error_new(diagnostics);
	if (error == NULL)
		return;
	if (mark == NULL || last)
		mark = &nowhere;
	error->line = mark->line;
	error->column = mark->column;
	write_position(diagnostics, mark, error->text, sizeof(error->text));
	va_start(arguments, format);
	if (last)
		str_add(error->text, sizeof(error->text),
		    "more than %d errors; the others are not shown",
		    CONFIG_ERRORS_MAX);
	else
		str_vadd(error->text, sizeof(error->text), format, arguments);
	va_end(arguments);
	make_printable(error->text);
}

static int
compare(const void *left, const void *right)
{
	const struct config_error *a = left, *b = right;

	/* Errors without a position sort last. */
	if ((a->line == 0) != (b->line == 0))
		return a->line == 0 ? 1 : -1;
	if (a->line != b->line)
		return a->line < b->line ? -1 : 1;
	if (a->column != b->column)
		return a->column < b->column ? -1 : 1;
	return 0;
}

void
diagnostics_sort(struct diagnostics *diagnostics)
{
	struct config_errors *errors = diagnostics->errors;

	if (errors->count > 1)
		qsort(errors->errors, errors->count, sizeof(*errors->errors),
		    compare);
}

void
config_errors_free(struct config_errors *errors)
{
	free(errors->errors);
	*errors = (struct config_errors){ 0 };
}

#define QUOTED_BYTES	192
#define HINT_BYTES	352

/* State of the search for the valid key that is closest to an unknown one. */
struct name_search {
	const char	*key;
	const char	*nearest;
	unsigned int	 distance;
	/* The key is the first word of a valid key, as gpu is of gpu_lost. */
	bool		 is_prefix;
	char		 allowed[HINT_BYTES];
};

static void
consider(struct name_search *search, const char *name)
{
	unsigned int distance = spelling_distance(search->key, name);

	/*
	 * On a tie, prefer the plural: "route" suggests "routes", not
	 * "router".
	 */
	if (distance < search->distance || (distance == search->distance &&
	    strncmp(search->key, name, strlen(search->key)) == 0 &&
	    strcmp(name + strlen(search->key), "s") == 0)) {
		search->distance = distance;
		search->nearest = name;
	}
	if (str_has_prefix(name, search->key) &&
	    name[strlen(search->key)] == '_')
		search->is_prefix = true;
	str_add(search->allowed, sizeof(search->allowed), "%s%s",
	    search->allowed[0] != '\0' ? ", " : "", name);
}

/* Return the last component of a path if "section" is its parent, or NULL. */
static const char *
name_within(const char *path, const char *section)
{
	const char *point = strrchr(path, '.');
	size_t length = point != NULL ? (size_t)(point - path) : 0;

	if (strlen(section) != length || strncmp(path, section, length) != 0)
		return NULL;
	return point != NULL ? point + 1 : path;
}

static void
consider_section(struct name_search *search, const char *section)
{
	const char *name;
	size_t i;

	for (i = 0; i < CONFIG_PARAMETERS; i++)
		if (strcmp(config_parameters[i].section, section) == 0)
			consider(search, config_parameters[i].name);
	for (i = 0; i < CONFIG_MEMBERS; i++)
		if (strcmp(config_members[i].section, section) == 0)
			consider(search, config_members[i].name);
	for (i = 0; i < CONFIG_SECTIONS; i++) {
		name = name_within(config_sections[i].path, section);
		if (name != NULL)
			consider(search, name);
	}
	for (i = 0; section[0] == '\0' && i < CONFIG_LISTS; i++)
		consider(search, config_lists[i].name);
}

/* Return the only section that has this key, or NULL if none or several do. */
static const char *
find_section_of(const char *key)
{
	const char *home = NULL;
	size_t i;

	for (i = 0; i < CONFIG_PARAMETERS; i++) {
		if (strcmp(config_parameters[i].name, key) != 0)
			continue;
		if (home != NULL)
			return NULL;
		home = config_parameters[i].section;
	}
	return home;
}

void
complain_unknown(struct diagnostics *diagnostics, const struct mark *mark,
    const char *section, const char *key)
{
	struct name_search search = { .key = key, .distance = SPELLING_UNLIKE };
	char hint[HINT_BYTES + 32], quoted[QUOTED_BYTES];
	const char *home = find_section_of(key);
	size_t likely = strlen(key) / 3;

	consider_section(&search, section);
	if (search.nearest != NULL && search.distance <= (likely < 1 ? 1 :
	    likely))
		str_fmt(hint, sizeof(hint), "did you mean \"%s\"?",
		    search.nearest);
	else if (home != NULL && !search.is_prefix)
		str_fmt(hint, sizeof(hint), "it belongs under %s", home);
	else
		str_fmt(hint, sizeof(hint), "allowed: %s", search.allowed);
	complain(diagnostics, mark, "unknown key %s%s%s; %s",
	    text_quote(key, strlen(key), quoted, sizeof(quoted)),
	    section[0] != '\0' ? " in " : "", section, hint);
}
