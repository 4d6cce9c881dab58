/*
 * The writer of core.seg, through which the core publishes all of its state.
 * Callers update the table images and then call publisher_commit().  A full
 * segment is replaced by a larger one.
 */
#ifndef DROVER_CORE_PUBLISH_H
#define DROVER_CORE_PUBLISH_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "core/publish/events.h"
#include "core/publish/table_image.h"
#include "shm/writer.h"
#include "store/flight_image.h"

struct publisher {
	struct segment_writer	*writer;
	struct table_image	 tables[DROVER_TABLES];
	char			 path[PATH_MAX];
	char			 node[64];
	size_t			 pool_bytes;	/* size of the current pool */
	uint32_t		 most;		/* slot limit per table;
						   UINT32_MAX if unlimited */
	unsigned int		 cut_commits;	/* commits until the limit is
						   lifted */
	/* Time of the newest event copied from the previous segment. */
	int64_t			 carried_ns;
	int64_t			 opened_ns;	/* UNIX time */
	struct flight_image	 recalled;	/* see gaps_recall() */
};

/*
 * Create the segment. node is the node name recorded in events.  Returns 0 or
 * an error from segment_create().
 */
int	publisher_open(struct publisher *publisher, const char *path,
	    const char *node);
void	publisher_close(struct publisher *publisher);

struct table_image *publisher_table(struct publisher *publisher,
	    enum drover_core_table table);
/* Publish all table images atomically.  Returns 0 or a negative errno. */
int	publisher_commit(struct publisher *publisher);
/* Like publisher_commit(), but write only the rows that have changed. */
int	publisher_commit_touched(struct publisher *publisher);
/* Return the number of rows of the table that did not fit in the segment. */
uint32_t publisher_left_out(const struct publisher *publisher,
	    enum drover_core_table table);
void	publisher_heartbeat(struct publisher *publisher);
/* Append an event to the ring immediately, and store a copy in *event. */
void	publisher_event(struct publisher *publisher, enum event_id id,
	    const char *object, const char *text, int64_t wall_ns,
	    struct drover_event *event);
/* Append an event from another node, unchanged. */
void	publisher_foreign(struct publisher *publisher,
	    struct drover_event *event);
/*
 * Append an event from another process on this node, unless a previous core
 * has already published it.  Returns true if the event was appended.
 */
bool	publisher_relay(struct publisher *publisher,
	    const struct drover_event *event);

#endif
