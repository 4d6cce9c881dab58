/*
 * Sanitize UTF-8 text for a terminal.  Names come from other machines and are
 * untrusted, so characters that could control the terminal or disguise the text
 * are replaced with U+FFFD.  They are not simply dropped, because the result
 * could then be mistaken for another name.
 */
#ifndef DROVER_TEXT_TEXT_H
#define DROVER_TEXT_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/hash.h"
#include "lib/utf8.h"

#define TEXT_REPLACEMENT	0xFFFDU

/*
 * Return the next code point and advance *text, or return 0 at the end.
 * Invalid bytes, control characters, line separators and bidirectional
 * formatting characters are returned as TEXT_REPLACEMENT.
 */
uint32_t text_next(const char **text);

/*
 * Copy a string, sanitizing it as text_next() does.  The result is
 * NUL-terminated and, if necessary, truncated at a character boundary.
 */
void	text_clean(char *text, size_t size, const char *from);
/* Like text_clean(), but replace only invalid UTF-8. */
void	text_valid(char *text, size_t size, const char *from);

/*
 * Return the display width of a code point: 0 (for example, a combining mark),
 * 1 or 2.  Non-ASCII characters require a UTF-8 locale.  If ascii is true, the
 * width is always 1, because non-ASCII characters are drawn as '?'.
 */
int	text_columns_of(uint32_t code, bool ascii);
int	text_columns(const char *text, bool ascii);

/* Search for needle, ignoring case.  An empty needle always matches. */
bool	text_contains(const char *text, const char *needle);

/* Add text to a 64-bit FNV-1a hash, used to identify an object by name. */
uint64_t text_hash(uint64_t hash, const char *text);
#define TEXT_HASH_START		HASH_START

#endif
