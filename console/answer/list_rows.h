/* Print an array of JSON objects as a table with aligned columns. */
#ifndef DROVER_ANSWER_LIST_ROWS_H
#define DROVER_ANSWER_LIST_ROWS_H

#include <stddef.h>
#include <stdio.h>

#include <jansson.h>

#define LIST_COLUMNS_MAX	14

/*
 * "unit" selects the format: "ms" and "ns" are Unix times, "ppm" is shown as a
 * percentage, and "flag" as yes or no.
 */
struct list_column {
	const char	*heading;
	const char	*member;
	const char	*unit;
};

/* Print a table, or the text "none" if there are no rows. */
void	list_rows(FILE *stream, const struct list_column *columns,
	    size_t count, const json_t *rows, const char *none);
#define LIST(stream, columns, rows, none)				\
	list_rows(stream, columns, sizeof(columns) / sizeof((columns)[0]), \
	    rows, none)
/* Return the text for an empty list, or a warning if the response is stale. */
const char *list_none(const json_t *answer, const char *none);

/* Return a sanitized string member, or "" if it is missing. */
#define LIST_WORD_BYTES		1024
const char *list_word(const json_t *object, const char *member,
	    char text[LIST_WORD_BYTES]);
/* The same, in a buffer that is valid until the end of the enclosing block. */
#define LIST_WORD(object, member)					\
	list_word(object, member, (char[LIST_WORD_BYTES]){""})

#endif
