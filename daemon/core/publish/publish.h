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

#include <drover/rows.h>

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
	uint32_t		 max;		/* slot limit per table;
						   UINT32_MAX if unlimited */
	unsigned int		 cut_commits;	/* commits until the limit is
						   lifted */
	/* Time of the newest event copied from the previous segment. */
	int64_t			 carried_ns;
	int64_t			 opened_ns;	/* UNIX time */
	struct flight_image	 recalled;	/* see gaps_recall() */
	/* See core/publish/best_cause.h. */
	struct best_cause	*best_causes;
	size_t			 best_cause_count, best_cause_capacity;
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
	    enum drover_severity severity, const char *object, const char *text,
	    int64_t wall_ns, struct drover_event *event);
/* Append an event from another node, unchanged. */
void	publisher_foreign(struct publisher *publisher,
	    struct drover_event *event);
/*
 * Append an event from another process on this node, unless a previous core
 * has already published it.  Returns true if the event was appended.
 */
bool	publisher_relay(struct publisher *publisher,
	    const struct drover_event *event);

/*
 * Reports rows that are omitted from core.seg because a table
 * or the file system is full.  One event is emitted when the condition starts,
 * and one when it ends.
 */

/* Must be zeroed before first use. */
struct dropped_rows {
	uint64_t	reported;	/* bit mask of tables reported as
					   full */
};

/* Check for omitted rows after each commit. own holds the local tables. */
void	dropped_rows_check(struct dropped_rows *left_out,
	    const struct publisher *publisher, const struct table_image *own,
	    const struct event_sink *sink);

/*
 * merge.c: merges the rows of all nodes into core.seg.  Each node's rows are
 * held in a separate image; see report.h.  Call merge_begin(), then merge_add()
 * for each node, then merge_end().
 */

/*
 * A filter that may modify a copy of each row before it is published.  Returns
 * false to omit the row.
 */
typedef bool	merge_look(void *context, enum drover_core_table table,
		    void *row);

/* Return the node that a row is about, or "" for a table of the cluster. */
const char	*merge_node_of(enum drover_core_table table, const void *row);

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

/*
 * gaps.c: turns values that are no longer measured into gaps.  The rows remain,
 * so that totals still count what should exist.
 */

/* Set the gauges of a row to NaN, and its counters too if "all" is true. */
void	gaps_clear(enum drover_core_table table, void *row, bool all);
/*
 * Clear the measurements in a row of an unreachable node.  If "down" is true,
 * backends, loaded models and processes that are not absent become unknown.
 */
void	gaps_silence(enum drover_core_table table, void *row, bool down);
/*
 * Replace a zero that omits unknown tokens by NaN.  The nodes' reports keep the
 * zero, because a recorder of RELEASE_PREVIOUS skips a row that contains NaN.
 */
void	gaps_mask_tokens(struct drover_traffic_row *row);
/*
 * Return the device, backend and model rows that were last recorded before this
 * core started, or NULL.  The flight log is read only once.  "like" is an image
 * with the current schema.
 */
const struct flight_image *gaps_recall(struct publisher *publisher,
	    const struct flight_image *like);

#endif
