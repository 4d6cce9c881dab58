/*
 * Merges the rows of all nodes into core.seg.  Each node's rows are held in a
 * separate image; see report.h.  Call merge_begin(), then merge_add() for each
 * node, then merge_end().
 */
#ifndef DROVER_CORE_MERGE_H
#define DROVER_CORE_MERGE_H

#include "core/publish/publish.h"
#include "store/flight_image.h"

/*
 * A filter that may modify a copy of each row before it is published.  Returns
 * false to omit the row.
 */
typedef bool	merge_look(void *context, enum drover_core_table table,
		    void *row);

void	merge_begin(struct publisher *publisher);
/*
 * Add the rows of one node.  The filter may be NULL.  Rows that do not fit in
 * their table are omitted.  Returns 0 or -ENOMEM.
 */
int	merge_add(struct publisher *publisher, const char *node,
	    const struct flight_image *rows, merge_look *look,
	    void *context);
void	merge_end(struct publisher *publisher);
/* Copy the cluster-wide tables from an image. */
int	merge_shared(struct publisher *publisher,
	    const struct flight_image *rows);

#endif
