/*
 * Reports rows that are omitted from core.seg because a table or the file
 * system is full.  One event is emitted when the condition starts, and one
 * when it ends.
 */
#ifndef DROVER_CORE_DROPPED_ROWS_H
#define DROVER_CORE_DROPPED_ROWS_H

#include <stdint.h>

#include "core/publish/events.h"
#include "core/publish/publish.h"

/* Must be zeroed before first use. */
struct dropped_rows {
	uint32_t	told;		/* bit mask of tables reported as
					   full */
};

/* Check for omitted rows after each commit. own holds the local tables. */
void	dropped_rows_check(struct dropped_rows *left_out,
	    const struct publisher *publisher, const struct table_image *own,
	    const struct event_sink *sink);

#endif
