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

#endif
