/* The IDs of inference requests, which clients may choose. */
#ifndef DROVER_TEXT_REQUEST_ID_H
#define DROVER_TEXT_REQUEST_ID_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#include "lib/hash.h"

/* The ID of a part starts with at most this much of its request's ID. */
#define REQUEST_ID_STEM_MAX	60

/* Check that an ID has only safe characters, and fits in the request table. */
static inline bool
request_id_is_valid(const char *id)
{
	static const bool allowed[256] = {
		['A' ... 'Z'] = true, ['a' ... 'z'] = true,
		['0' ... '9'] = true, ['.'] = true, ['_'] = true,
		[':'] = true, ['/'] = true, ['+'] = true, ['='] = true,
		['-'] = true
	};
	size_t length = 0;

	while (allowed[(unsigned char)id[length]])
		length++;
	return length > 0 && id[length] == '\0' &&
	    length < sizeof((struct drover_request_row){ 0 }.id);
}

/* The rules store this hash, so changing it needs a feature level. */
static inline uint64_t
request_id_hash(const char *id)
{
	return hash_string(HASH_START, id) & INT64_MAX;
}

#endif
