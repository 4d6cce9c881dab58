/*
 * Writes JSON directly as text.  For large tables, building a tree of values
 * would cost several times as much.
 */
#ifndef DROVER_LIB_JSON_WRITER_H
#define DROVER_LIB_JSON_WRITER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

/*
 * A growing JSON text.  Initialize it with zeros, and release it with
 * text_free().
 */
struct json_text {
	char	*bytes;		/* not NUL-terminated */
	size_t	 length;
	size_t	 room;
	bool	 failed;	/* out of memory; further text is dropped */
};

void	text_free(struct json_text *text);
void	text_add(struct json_text *text, const char *bytes, size_t length);
void	text_add_word(struct json_text *text, const char *word);
/* Append a JSON value in ASCII.  Non-finite numbers become null. */
void	text_add_real(struct json_text *text, double value);
void	text_add_integer(struct json_text *text, int64_t value);
void	text_add_string(struct json_text *text, const char *value);

/*
 * Create a JSON string from text that may be truncated inside a character.
 * Invalid bytes become U+FFFD, and invalid text may be cut after 512 bytes.
 * Returns NULL if out of memory.
 */
json_t	*text_json(const char *value);

#endif
