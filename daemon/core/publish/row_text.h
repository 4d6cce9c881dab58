/* Helpers that convert strings and times to their form in segment rows. */
#ifndef DROVER_CORE_ROW_TEXT_H
#define DROVER_CORE_ROW_TEXT_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "lib/utf8.h"

#define MS_TO_NS(ms)	((ms) * INT64_C(1000000))

/* Copy a string, truncating it at a UTF-8 character boundary if necessary. */
static inline void
copy_line(char *to, size_t capacity, const char *from)
{
	size_t length = strlen(from);

	if (length >= capacity)
		length = utf8_boundary(from, capacity - 1);
	memcpy(to, from, length);
	to[length] = '\0';
}
#define COPY(to, from)	copy_line(to, sizeof(to), from)

#endif
