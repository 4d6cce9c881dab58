/* Shortens text for people whose end matters most, such as a path. */
#ifndef DROVER_LIB_ELIDE_H
#define DROVER_LIB_ELIDE_H

#include "lib/str.h"
#include "lib/utf8.h"

/*
 * Copy a text into a buffer of at least four bytes.  If it does not fit, "..."
 * replaces its first characters.
 */
static inline void
elide_start(char *buffer, size_t size, const char *text)
{
	size_t length = strlen(text), start;

	if (length < size) {
		str_set(buffer, size, text);
		return;
	}
	start = length - (size - sizeof("..."));
	while (utf8_boundary(text, start) != start)
		start++;
	str_setf(buffer, size, "...%s", text + start);
}

#endif
