/*
 * Reports carry a node's own core.seg rows to the Raft members, encoded as
 * differences in the format of store/flight_record.h.  A member stores the
 * rows of each node and publishes them with its own; see merge.c.
 *
 * A KEY record is self-contained and is sent to new receivers.  A STEP record
 * is relative to the previous record.  A node with a different schema is first
 * sent a SCHEMA record; see schema_compat.c.  The link must be ordered and
 * lossless, and a STEP that is out of sequence is rejected.
 */
#ifndef DROVER_CORE_REPORT_H
#define DROVER_CORE_REPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/links.h"
#include "core/publish/table_image.h"
#include "store/bits.h"
#include "store/flight_image.h"
#include "store/flight_record.h"

/*
 * schema_compat.c: translates the rows of a node that runs a droverd version
 * with a different schema.  The rows are stored as received, and tables and
 * columns are matched by name.  Columns that the remote node lacks become NaN,
 * 0 or ""; columns that only the remote node has are ignored.
 */
struct schema_compat;

/*
 * Create a translator for the remote node's schema.  "like" is an image with
 * the local schema, and must outlive the translator.  Returns NULL if out of
 * memory or if the schema is invalid.
 */
struct schema_compat *schema_compat_new(const void *schema, size_t bytes,
	    const struct flight_image *like);
void	schema_compat_free(struct schema_compat *compat);
/*
 * Apply a record from the remote node, and store the node's current rows in an
 * image with the local schema.  Returns 0, -ENOMEM or an error from
 * flight_record_apply().
 */
int	schema_compat_apply(struct schema_compat *compat,
	    const struct flight_record *record, struct flight_image *rows);

/* Maximum size of one record on a link, including one for the whole cluster. */
#define REPORT_BYTES_MAX	(4u << 20)

/*
 * The sender's state.  A node of RELEASE_PREVIOUS is "narrow": it rejects rows
 * that do not fit in the leaves of ABI 1, and gets only their first columns.
 */
struct report {
	struct flight_image	now;
	struct flight_image	sent;
	struct bits_writer	bits;
	uint64_t		step;
};

/* Initialize the sender.  Returns 0 or -ENOMEM. */
int	report_init(struct report *report);
void	report_free(struct report *report);
/*
 * Copy the DROVER_TABLES tables into report->now, preserving slot numbers.
 * wall_ns is the UNIX time of the snapshot.  Returns 0 or -ENOMEM.
 */
int	report_capture(struct report *report, const struct table_image *tables,
	    int64_t wall_ns);
/*
 * Encode the changes since the last step, and mark them as sent.  The caller
 * frees the record with free().  Returns NULL if nothing changed or if out of
 * memory; in the latter case, the next step includes the changes.
 */
struct flight_record *report_step(struct report *report);
/*
 * Return the same step for a narrow receiver.  Call this first, because it
 * marks nothing as sent.
 */
struct flight_record *report_narrow_step(struct report *report);
/*
 * Encode all rows as of the last step. report_parts() returns the number of
 * records needed, which is usually one. report_part() returns one of these
 * records, or NULL if out of memory.
 */
uint32_t report_parts(struct report *report);
struct flight_record *report_part(struct report *report, uint32_t part,
	    bool is_narrow);
/* Return a SCHEMA record that describes the rows. */
struct flight_record *report_schema(const struct report *report,
	    bool is_narrow);

/* The receiver's state for one node. */
struct reported {
	struct flight_image	rows;
	struct schema_compat	*foreign;	/* NULL if the schemas match */
	uint64_t		step;		/* 0 before the first record */
	bool			 partial;	/* more parts will follow */
};

/*
 * Initialize the receiver.  The image "like" has the core's schema and must
 * outlive the receiver.
 */
void	reported_init(struct reported *reported,
	    const struct flight_image *like);
void	reported_free(struct reported *reported);
/*
 * Reset the receiver, because the sender's version may have changed.  The
 * sender then resends all rows, preceded by its schema if that differs.
 */
void	reported_begin(struct reported *reported);
/*
 * Return true if a record belongs to a stream from before reported_begin(), and
 * must be skipped.  "foreign" says that the sender has another schema.
 */
bool	reported_is_leftover(const struct reported *reported, const void *bytes,
	    size_t length, bool foreign);
/*
 * Apply one record.  Returns 0, -ENOMEM, or -EBADMSG if the record is corrupt
 * or out of sequence, in which case the node must resend all rows.
 */
int	reported_apply(struct reported *reported, const void *bytes,
	    size_t length);

/*
 * report_stream.c: The queue of report records (see report.h) for one node.
 * The rows of a very large cluster exceed what a link should buffer, so they
 * are sent in parts as the link drains, followed by the changes made in the
 * meantime.  Otherwise nothing is queued here, and a node that reads too slowly
 * is later sent all rows again.
 */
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

/* Encode the next step for each kind of receiver, indexed by is_narrow. */
void	report_stream_step(struct report *report, bool has_narrow,
	    struct report_stream_record *steps[2]);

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
	bool		 is_narrow;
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
