/*
 * Build a segment image from rows that are stored elsewhere, such as in the
 * flight log.  Read the result with drover_segment_attach_image().
 */
#ifndef DROVER_SHM_BUILD_H
#define DROVER_SHM_BUILD_H

#include <stddef.h>
#include <stdint.h>

#include <drover/segment.h>

/* An array of "used" rows.  An empty slot has generation 0. */
struct segment_rows {
	const void	*rows;
	uint32_t	 used;
};

struct segment_parts {
	const void			*schema;	/* in segment format */
	size_t				 schema_bytes;
	const struct segment_rows	*tables; /* NULL if there are no rows */
	const struct drover_event	*events;	/* oldest first */
	size_t				 event_count;
	uint64_t			 instance;
	uint64_t			 version;	/* must not be 0 */
	int64_t				 writer_pid;
	int64_t				 writer_started_ns;
};

/* Return the raw schema of a segment.  It is valid until the detach. */
const void *segment_schema_of(const struct drover_segment *segment,
	    size_t *bytes);

/*
 * Build an image.  The output is deterministic.  Returns the number of bytes
 * stored, or the number needed if bytes is NULL.  Returns -ENOSPC if the
 * buffer is too small, or -EINVAL if the parts are invalid.
 *
 * The schema is only partly checked here.  To validate an untrusted schema,
 * first build an image without rows and attach it.
 */
int64_t	segment_build(const struct segment_parts *parts, void *bytes,
	    size_t size);

#endif
