/*
 * Emits events for requests that an operator should know about.  These are the
 * requests still running on this node when a drain reaches its deadline, which
 * show who would be affected by proceeding, and those cut off by a router
 * exit.
 */
#ifndef DROVER_CORE_INTERRUPTED_H
#define DROVER_CORE_INTERRUPTED_H

#include "core/publish/events.h"
#include "core/sample/router_reader.h"

struct drover_node_row;

/* Maximum number of events.  The last one summarizes the rest. */
#define INTERRUPTED_MAX	16

/*
 * Call after each sample with this node's published row.  *index identifies the
 * last drain that was reported, and is initially 0.
 */
void	interrupted_report_drain(int64_t *index,
	    const struct drover_node_row *node,
	    const struct router_reader *router,
	    const struct event_sink *sink);
/* Call after router_reader_sample() has reported requests that were cut off. */
void	interrupted_report_exit(const struct router_reader *router,
	    const struct event_sink *sink);

#endif
