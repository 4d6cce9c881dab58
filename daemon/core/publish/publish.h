/*
 * core.seg: what the core shows, and the only way in which it shows it.
 * Rows are named table by table between publish_begin() and
 * publish_commit(); the segment is replaced by a larger one when it is
 * full.
 */
#ifndef DROVER_CORE_PUBLISH_H
#define DROVER_CORE_PUBLISH_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "core/publish/events.h"
#include "core/publish/table_image.h"
#include "shm/writer.h"

struct publisher {
	struct segment_writer	*writer;
	struct table_image	 tables[DROVER_TABLES];
	char			 path[PATH_MAX];
	char			 node[64];
	size_t			 pool_bytes;	/* of the segment there is */
	uint32_t		 most;		/* slots of a table that it has
						   room for; UINT32_MAX: all */
	unsigned int		 cut_commits;	/* until more is tried */
	int64_t			 carried_ns;	/* newest event carried over */
};

/* node is the name that events carry.  Errors as segment_create(). */
int	publisher_open(struct publisher *publisher, const char *path,
	    const char *node);
void	publisher_close(struct publisher *publisher);

struct table_image *publisher_table(struct publisher *publisher,
	    enum drover_core_table table);
/* Everything named so far becomes visible at once. */
int	publisher_commit(struct publisher *publisher);
/* The same, of the rows that were named or forgotten since. */
int	publisher_commit_touched(struct publisher *publisher);
/* Rows that are not in it for want of room. */
uint32_t publisher_left_out(const struct publisher *publisher,
	    enum drover_core_table table);
void	publisher_heartbeat(struct publisher *publisher);
/* Appends to the event ring at once; event is what it became. */
void	publisher_event(struct publisher *publisher, enum event_id id,
	    const char *object, const char *text, int64_t wall_ns,
	    struct drover_event *event);
/* Appends what another node told, as it is. */
void	publisher_foreign(struct publisher *publisher,
	    struct drover_event *event);
/*
 * Appends an event of another process of this node, unless a former core
 * has shown it already.  True when it was appended.
 */
bool	publisher_relay(struct publisher *publisher,
	    const struct drover_event *event);

#endif
