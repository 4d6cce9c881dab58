/* Helpers that write mdoc(7) to standard output. */
#ifndef DROVER_MAN_MDOC_H
#define DROVER_MAN_MDOC_H

#include <stddef.h>

/*
 * Print one macro argument.  It is quoted if it contains spaces, and escaped
 * so that it cannot be parsed as a macro, delimiter or escape sequence.
 */
void	mdoc_argument(const char *text);
void	mdoc_escaped(const char *word, size_t length);
/* Print wrapped text, escaping any line that would be parsed as a macro. */
void	mdoc_paragraph(const char *text);
/* Like mdoc_paragraph(), but capitalize a first word other than drover*. */
void	mdoc_sentence(const char *text);
/* Print ".It MACRO name" without a newline. */
void	mdoc_item(const char *macro, const char *name);

/* Print a list item that consists of a name and its description. */
void	mdoc_entry(const char *name, const char *help);
/* Print a constant's name, such as MAJOR, in lower case. */
void	mdoc_lower(const char *name);

/* A list item that belongs to a runbook, or to none if page is "". */
struct mdoc_row {
	const char	*page;
	const char	*name;
	const char	*severity;
	const char	*help;
	int		 confirm_ms;
	int		 clear_ms;
};

/* Print one list for each runbook, after the list of the rows without one. */
void	mdoc_by_runbook(const struct mdoc_row *rows, size_t count,
	    void (*print)(const struct mdoc_row *));

#endif
