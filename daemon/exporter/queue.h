/*
 * A bounded FIFO queue of encoded records, from which expired ones are
 * dropped.  Each record remembers its position in the source, so that reading
 * can resume there after a restart.  Does no I/O.
 */
#ifndef DROVER_EXPORTER_QUEUE_H
#define DROVER_EXPORTER_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/json_writer.h"

#define QUEUE_RECORDS_MAX	2048
#define QUEUE_BATCH_MAX		512
#define QUEUE_LATE_NS		(INT64_C(300) * 1000000000)

/* A position in the access log, or the time of an event. */
struct queue_place {
	uint64_t	file;
	uint64_t	offset;
};

struct queue_record {
	char			*text;
	size_t			 length;
	int64_t			 time_ns;	/* UNIX time */
	struct queue_place	 place;		/* position before the record */
};

/* Must be zeroed before first use. */
struct telemetry_queue {
	struct queue_record	records[QUEUE_RECORDS_MAX];	/* a ring */
	size_t			first, count;
	uint64_t		lost;	/* total records dropped */
};

static inline bool
queue_is_full(const struct telemetry_queue *queue)
{
	return queue->count == QUEUE_RECORDS_MAX;
}
/*
 * Append to a queue that is not full.  A record that has expired or cannot be
 * allocated is counted as lost.
 */
void	queue_add(struct telemetry_queue *queue,
	    const struct json_writer *record, int64_t time_ns,
	    const struct queue_place *place, int64_t now_ns);
void	queue_drop_late(struct telemetry_queue *queue, int64_t now_ns);
/* Append up to QUEUE_BATCH_MAX records, with commas.  Returns the count. */
size_t	queue_batch(const struct telemetry_queue *queue,
	    struct json_writer *text);
/* Remove the oldest records, after they were sent or rejected. */
void	queue_remove(struct telemetry_queue *queue, size_t count);
/* Return the position of the oldest record, or NULL if the queue is empty. */
const struct queue_place *queue_place(const struct telemetry_queue *queue);

#endif
