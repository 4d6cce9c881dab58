/*
 * Sanitizing of untrusted text for display.  A name or message from a server
 * must not be able to move the cursor, change colours or reverse the text
 * direction on a terminal.
 */
#ifndef DROVER_BACKEND_BACKEND_TEXT_H
#define DROVER_BACKEND_BACKEND_TEXT_H

#include <stddef.h>

/*
 * Copy "length" bytes of UTF-8 into the buffer "to", truncating at a character
 * boundary.  The result is always NUL-terminated.  Control characters, format
 * characters, line separators and invalid bytes are replaced with '?'.  Returns
 * the number of bytes stored.
 */
size_t	backend_text_clean(char *to, size_t size, const char *from,
	    size_t length);

#endif
