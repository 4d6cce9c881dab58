/*
 * Combines several nodes' responses to the same history query, column by
 * column.  A node's series comes from the first source that has the column.  A
 * series of the cluster comes from the source with the best coverage; see
 * store/coverage.h.  Does no I/O.
 */
#ifndef DROVER_API_HISTORY_MERGE_H
#define DROVER_API_HISTORY_MERGE_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "core/api/gather.h"
#include "store/history.h"

/* Return true if the query is about the cluster, rather than about one node. */
bool	history_merge_is_shared(const struct history_query *query);
/* Return true if no other node's response could improve on this one. */
bool	history_merge_is_complete(const struct history_query *query,
	    const json_t *body, int64_t now_s);
/*
 * Return the combined response, which the caller owns.  It always has
 * "unreachable" and "incomplete".  *found is set if any source had the series.
 */
json_t	*history_merge(const struct history_query *query,
	    const struct gather_source *sources, size_t count, int64_t now_s,
	    bool *found);

#endif
