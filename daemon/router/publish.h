/*
 * Publishes the router's state in router.seg, for the core, the console and
 * droverstat(1).  Main thread only.
 */
#ifndef DROVER_ROUTER_PUBLISH_H
#define DROVER_ROUTER_PUBLISH_H

#include <stdint.h>
#include <sys/types.h>

#include <drover/rows.h>

#include "router/engine/request_log.h"
#include "router/engine/router.h"
#include "router/tally.h"
#include "shm/writer.h"

/* The number of recently finished requests that are published. */
#define PUBLISH_ENDED	256

struct seg_publisher {
	struct router			*router;
	struct segment_writer		*writer;
	int64_t				 started_ns;
	int64_t				 offset_ns;	/* wall time at 0 ms */
	/* Rows published per table.  The last entry is the "progress" table. */
	uint32_t			 row_counts[DROVER_TABLES + 1];
	struct drover_request_row	 ended[PUBLISH_ENDED];
	size_t				 ended_next;
	/* Enum schedule_standing, per route. */
	unsigned char			*standings;
	size_t				 standings_room;
	int				 error;		/* last error logged */
	struct tally			 tally;
};

/*
 * Create a segment with the given row capacities.  Returns as segment_create()
 * does.
 */
int	publish_create(struct segment_writer **writer, const char *path,
	    mode_t mode, const uint32_t rows[DROVER_TABLES]);
/* Create router.seg.  The struct must be zeroed, or left from a failed call. */
int	publish_open(struct seg_publisher *publisher, struct router *router);
void	publish_close(struct seg_publisher *publisher);
/* Emit an event that makes the core poll a backend for changed models. */
void	publish_changed(struct seg_publisher *publisher, const char *backend);
/* Record finished requests for the next publish_now(). */
void	publish_ended(struct seg_publisher *publisher,
	    const struct journal_ended *ended);
void	publish_now(struct seg_publisher *publisher);

#endif
