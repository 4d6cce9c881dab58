/*
 * Tracks which byte ranges of a file have been written, in any order.  Does no
 * I/O.
 */
#ifndef DROVER_ROUTER_TRANSFER_EXTENTS_H
#define DROVER_ROUTER_TRANSFER_EXTENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Ollama downloads 16 ranges at a time.  Writes in progress add more gaps. */
#define EXTENTS_MAX	512

struct extent {
	int64_t	from, to;
};

/* Zero it before use.  The extents are sorted and never adjacent. */
struct extents {
	struct extent	all[EXTENTS_MAX];
	size_t		count;
};

/* Returns false, and changes nothing, if there would be too many extents. */
bool	extents_add(struct extents *extents, int64_t from, int64_t to);
/* Return the number of contiguous bytes available from an offset. */
int64_t	extents_from(const struct extents *extents, int64_t at);

#endif
