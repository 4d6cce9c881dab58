/*
 * The queue of report records (see report.h) for one node.  The rows of a very
 * large cluster exceed what a link should buffer, so they are sent in parts as
 * the link drains, followed by the changes made in the meantime.  Otherwise
 * nothing is queued here, and a node that reads too slowly is later sent all
 * rows again.
 */
#ifndef DROVER_CORE_REPORT_STREAM_H
#define DROVER_CORE_REPORT_STREAM_H

#include <stddef.h>
#include <stdint.h>

#include "cluster/links.h"
#include "core/publish/report.h"

#define TELLING_RECORDS	256

/* A reference-counted record, shared by all nodes that it is sent to. */
struct telling_record {
	struct flight_record	*record;
	unsigned int		 holders;
};

/*
 * Take ownership of record and wrap it with one reference.  Returns NULL if
 * record is NULL or if out of memory.
 */
struct telling_record *telling_record(struct flight_record *record);
void	telling_drop(struct telling_record *record);

/* The records for all rows as of the last step; zeroed until they are built. */
struct telling_all {
	struct telling_record	*parts[TELLING_RECORDS];
	uint32_t		 count;
};

void	telling_all_drop(struct telling_all *all);

/* The records queued for one node; a zeroed structure is an empty queue. */
struct telling {
	/* Ring buffer. */
	struct telling_record	*records[TELLING_RECORDS];
	size_t			 first;		/* counts from 0; never wraps */
	size_t			 next;
};

struct telling_link {
	struct links	*links;
	const char	*node;
	uint16_t	 type;		/* frame type */
};

void	telling_clear(struct telling *telling);
/* Clear the queue and start sending all rows. all is built on first use. */
int	telling_begin(struct telling *telling, const struct telling_link *link,
	    struct report *report, struct telling_all *all);
/*
 * Send or queue the next step.  If step is NULL, only continue sending the
 * queued records.  After an error, the node must be sent all rows again.
 */
int	telling_step(struct telling *telling, const struct telling_link *link,
	    struct telling_record *step);

#endif
