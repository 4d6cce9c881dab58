/* Parsing of JSON from an untrusted server, with bounded memory use. */
#ifndef DROVER_BACKEND_BACKEND_JSON_H
#define DROVER_BACKEND_BACKEND_JSON_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* Maximum number of values in a document.  Each takes up to about 250 bytes. */
#define BACKEND_JSON_VALUES_MAX	((size_t)256 << 10)

/* Parse a document.  Returns NULL if it is invalid or has too many values. */
json_t	*backend_json_parse(const char *text, size_t length);

/*
 * Like backend_json_parse(), but for generated text, which may contain NUL
 * characters (JSON_ALLOW_NUL).  Do not treat its strings as C strings.
 */
json_t	*backend_json_parse_tokens(const char *text, size_t length);

/* Return a non-negative number, or NaN if the member is missing or invalid. */
double	backend_json_amount(const json_t *object, const char *key);
/* Copy a sanitized string, or "" if the member is missing or not a string. */
void	backend_json_text(const json_t *object, const char *key, char *to,
	    size_t size);

/*
 * Check whether the error response to a prompt says that the model does not
 * generate text.  It may then compute embeddings.
 */
bool	backend_cannot_generate(long status, const char *message);

/*
 * Copy "length" bytes of UTF-8 into the buffer "to", truncating at a character
 * boundary.  The result is always NUL-terminated.  Control characters, format
 * characters, line separators and invalid bytes are replaced with '?'.  Returns
 * the number of bytes stored.
 */
size_t	backend_text_clean(char *to, size_t size, const char *from,
	    size_t length);

#endif
