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

#define REPORT_STREAM_RECORDS	256

/* A reference-counted record, shared by all nodes that it is sent to. */
struct report_stream_record {
	struct flight_record	*record;
	unsigned int		 holders;
};

/*
 * Take ownership of record and wrap it with one reference.  Returns NULL if
 * record is NULL or if out of memory.
 */
struct report_stream_record *report_stream_wrap(struct flight_record *record);
void	report_stream_release(struct report_stream_record *record);

/* The records for all rows as of the last step; zeroed until they are built. */
struct report_stream_full {
	struct report_stream_record	*parts[REPORT_STREAM_RECORDS];
	uint32_t		 count;
};

void	report_stream_release_full(struct report_stream_full *all);

/* The records queued for one node; a zeroed structure is an empty queue. */
struct report_stream {
	/* Ring buffer. */
	struct report_stream_record	*records[REPORT_STREAM_RECORDS];
	/* Number of the oldest record; counts from 0 and never wraps. */
	size_t			 first;
	size_t			 next;
};

struct report_stream_link {
	struct links	*links;
	const char	*node;
	uint16_t	 type;		/* frame type */
};

void	report_stream_clear(struct report_stream *stream);
/*
 * Clear the queue and start sending all rows.  The records in "all" are built
 * on first use.
 */
int	report_stream_start(struct report_stream *stream,
	    const struct report_stream_link *link,
	    struct report *report, struct report_stream_full *all);
/*
 * Send or queue the next step.  If step is NULL, only continue sending the
 * queued records.  After an error, the node must be sent all rows again.
 */
int	report_stream_send(struct report_stream *stream,
	    const struct report_stream_link *link,
	    struct report_stream_record *step);

#endif
