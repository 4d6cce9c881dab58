/* Collect a response in a struct buf, with a limit and a terminating NUL. */
#ifndef DROVER_HTTP_HTTP_BUFFER_H
#define DROVER_HTTP_HTTP_BUFFER_H

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/buf.h"
#include "lib/util.h"

/* Append bytes.  Returns 0, -EMSGSIZE if the limit is exceeded, or -ENOMEM. */
static inline int
http_buffer_add(struct buf *buffer, const char *bytes, size_t length,
    size_t limit)
{
	size_t needed = buffer->length + length + 1;

	if (length > limit - buffer->length)
		return -EMSGSIZE;
	if (needed > buffer->capacity && vec_reserve(&buffer->text,
	    &buffer->capacity, MAX(needed, (size_t)512)) != 0)
		return -ENOMEM;
	memcpy(buffer->text + buffer->length, bytes, length);
	buffer->length += length;
	buffer->text[buffer->length] = '\0';
	return 0;
}

static inline const char *
http_buffer_text(const struct buf *buffer)
{
	return buffer->length > 0 ? buffer->text : "";
}

static inline void
http_buffer_free(struct buf *buffer)
{
	free(buffer->text);
	*buffer = (struct buf){ 0 };
}

#endif
