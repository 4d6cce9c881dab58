/*
 * The data model of the console: a copy of one consistent snapshot, the events
 * seen so far, each node's recent history, and the state of the writer. Views
 * read cluster data only from here, so tests can fill it in directly.
 */
#ifndef DROVER_UI_MODEL_H
#define DROVER_UI_MODEL_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/rows.h>
#include <drover/segment.h>

#include "data/recent.h"
#include "data/serving.h"
#include "data/trend.h"

#define MODEL_EVENTS	1024	/* events kept; a power of two */

/* Table numbers by lower-case name, for ROW_EACH(). */
enum {
#define TABLE(name, NAME, rows_max, help)				\
	MODEL_TABLE_##name = DROVER_TABLE_##NAME,
#include <drover/tables/tables.def>
#undef TABLE
};

/* Rows indexed by slot. An empty slot has generation 0. */
struct model_table {
	unsigned char	*rows;
	uint32_t	 slots;
	uint32_t	 capacity;
	uint32_t	 row_bytes;
};

struct model_event {
	struct drover_event	event;
	/* identity, independent of the writer */
	uint64_t		key;
};

struct model {
	struct model_table	 table[DROVER_TABLES];
	struct model_event	*events;	/* ring buffer */
	uint64_t		 event_count;	/* total number ever added */
	struct trends		 trends;
	struct recent		 recent;
	struct ui_serving		 serving;

	bool			 attached;
	enum drover_liveness	 liveness;
	uint64_t		 version;
	int64_t			 now_ns;	/* Unix time */
	int64_t			 heartbeat_ns;	/* Unix time */
	/* last update from another node, or 0 */
	int64_t			 others_ns;
	/* the writer overwrote the last snapshot read */
	bool			 lapped;
	bool			 remote;	/* "path" is host:port */
	/* the remote host is not responding */
	bool			 lost;
	/* Unix time of its last response */
	int64_t			 seen_ns;
	char			 path[256];	/* source of the data */
	char			 problem[256];	/* why it is detached or lost */
};

int	model_init(struct model *model);
void	model_release(struct model *model);

extern const uint32_t model_row_bytes[DROVER_TABLES];

/* Reserve space for the given number of rows. Returns 0 or -ENOMEM. */
int	model_table_reserve(struct model_table *table, uint32_t slots);
/*
 * Add an event, ignoring duplicates. They occur because a restarted core
 * republishes the events of its predecessor.
 */
void	model_add_event(struct model *model, const struct drover_event *event);
/* Update the node trends and serving totals from the current snapshot. */
void	model_note(struct model *model);

/* Return the row in a slot, or NULL if the slot is empty. */
const void *model_row(const struct model *model,
	    enum drover_core_table table, uint32_t slot);
/* Return the next used row, or NULL at the end. Pass NULL to get the first. */
const void *model_next(const struct model *model,
	    enum drover_core_table table, const void *row);
/* Run the following statement with a new variable "row" for each used row. */
#define ROW_EACH(row, model, table)					\
	for (const struct drover_##table##_row *row = NULL;		\
	    (row = model_next(model, (int)MODEL_TABLE_##table, row)) != NULL;)
/* Return the slot number of a row. */
uint32_t model_slot(const struct model *model, enum drover_core_table table,
	    const void *row);
const struct drover_node_row *model_node(const struct model *model,
	    const char *name);
const struct drover_backend_row *model_backend(const struct model *model,
	    const char *node, const char *name);
bool	model_has_others(const struct model *model);
/* Return event i, where 0 is the newest, or NULL if it is no longer kept. */
const struct model_event *model_event(const struct model *model, uint64_t i);
uint64_t model_events(const struct model *model);

uint64_t model_node_hash(const char *name);

/* Discard the last values of nodes that are down. */

/*
 * Set the measurements of such nodes to NaN, and remove their unfinished
 * requests.  Older daemons and their flight logs keep these values.  Call this
 * after serving_note().
 */
void	gaps_apply(struct model *model);

#endif
