/* Bounds the memory that the peers of one reader can make it hold. */
#ifndef DROVER_CAPTURE_BUDGET_H
#define DROVER_CAPTURE_BUDGET_H

#include <stdlib.h>

#include "lib/buf.h"

#define CAPTURE_BUDGET_BYTES	((size_t)48 << 20)

struct capture_budget {
	size_t	used;
};

/* Returns false, and takes nothing, if the rest is too small. */
static inline bool
capture_budget_take(struct capture_budget *budget, size_t bytes)
{
	if (bytes > CAPTURE_BUDGET_BYTES - budget->used)
		return false;
	budget->used += bytes;
	return true;
}

static inline void
capture_budget_return(struct capture_budget *budget, size_t bytes)
{
	budget->used -= bytes;
}

/*
 * Append to a zeroed buffer, up to a limit.  Once any bytes have been left out,
 * the buffer has failed, and keeps its start.
 */
static inline void
capture_budget_append(struct capture_budget *budget, struct buf *buffer,
    size_t limit, const char *bytes, size_t length)
{
	size_t before = buffer->length, kept = limit - before;

	if (length < kept)
		kept = length;
	if (!buffer->failed && kept <= CAPTURE_BUDGET_BYTES - budget->used) {
		buffer->grows = true;
		buf_add(buffer, bytes, kept);
		budget->used += buffer->length - before;
	}
	buffer->failed |= buffer->length != before + length;
}

/* Free such a buffer, and zero it. */
static inline void
capture_budget_release(struct capture_budget *budget, struct buf *buffer)
{
	capture_budget_return(budget, buffer->length);
	free(buffer->text);
	*buffer = (struct buf){ 0 };
}

#endif
