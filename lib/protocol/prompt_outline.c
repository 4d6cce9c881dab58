#include "protocol/prompt_outline.h"

#include <string.h>

#include "lib/hash.h"
#include "lib/util.h"

/*
 * A history can be megabytes long, so only the length and the two ends of each
 * message are hashed.  Almost any edit changes one of them.
 */
#define END_BYTES	((size_t)64)

static uint64_t
add_word(uint64_t hash, const char *text)
{
	uint64_t word;

	memcpy(&word, text, sizeof(word));
	return hash_add(hash << 29 | hash >> 35, word);
}

uint32_t
prompt_outline_hash(uint32_t start, const char *text, size_t length)
{
	uint64_t hash = hash_add(start, length);

	if (length < sizeof(hash)) {
		for (size_t at = 0; at < length; at++)
			hash = hash_add(hash, (unsigned char)text[at]);
	} else {
		for (size_t at = 0; at < length - sizeof(hash);
		    at += sizeof(hash))
			hash = add_word(hash, text + at);
		hash = add_word(hash, text + length - sizeof(hash));
	}
	return (uint32_t)hash_mix(hash) | 1;
}

void
prompt_outline_add(struct prompt_outline *outline, const char *message,
    size_t length)
{
	struct outline_span *span = &outline->current;

	span->last = prompt_outline_hash((uint32_t)length << 8, message,
	    MIN(length, END_BYTES));
	if (length > END_BYTES)
		span->last = prompt_outline_hash(span->last,
		    message + length - END_BYTES, END_BYTES);
	span->all = (uint32_t)hash_add(span->all, span->last);
	if (outline->opening == 0)
		outline->opening = span->last;
}
