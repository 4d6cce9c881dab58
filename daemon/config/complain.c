#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/complain.h"
#include "lib/vec.h"

#define FILE_CHARACTERS_MAX	160

static struct config_error *
error_new(struct complaints *complaints)
{
	struct config_errors *errors = complaints->errors;
	struct config_error *error = vec_append(&errors->errors,
	    &errors->count, &errors->room);

	complaints->error = error == NULL ? -ENOMEM : -EINVAL;
	return error;
}

/* Write "FILE:LINE:COLUMN: ".  A long path is shortened from the left. */
static size_t
write_position(const struct complaints *complaints, const struct mark *mark,
    char *text, size_t size)
{
	const char *file = complaints->file;
	size_t length = strlen(file), used;

	if (length > FILE_CHARACTERS_MAX)
		file += length - FILE_CHARACTERS_MAX;
	used = (size_t)snprintf(text, size, "%s%s: ",
	    file != complaints->file ? "..." : "", file);
	if (mark->line != 0)
		used += (size_t)snprintf(text + used - 1, size - used,
		    "%u:%u: ", mark->line, mark->column) - 1;
	return used;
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
complain(struct complaints *complaints, const struct mark *mark,
    const char *format, ...)
{
	static const struct mark nowhere;
	bool last = complaints->errors->count == CONFIG_ERRORS_MAX;
	struct config_error *error;
	va_list arguments;
	size_t used;

	if (complaints->errors->count > CONFIG_ERRORS_MAX)
		return;
	error = error_new(complaints);
	if (error == NULL)
		return;
	if (mark == NULL || last)
		mark = &nowhere;
	error->line = mark->line;
	error->column = mark->column;
	used = write_position(complaints, mark, error->text,
	    sizeof(error->text));
	va_start(arguments, format);
	if (last)
		snprintf(error->text + used, sizeof(error->text) - used,
		    "more than %d errors; the others are not shown",
		    CONFIG_ERRORS_MAX);
	else
		vsnprintf(error->text + used, sizeof(error->text) - used,
		    format, arguments);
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
complaints_sort(struct complaints *complaints)
{
	struct config_errors *errors = complaints->errors;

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
