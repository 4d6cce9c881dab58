/*
 * A bounded FIFO queue of encoded records, from which expired ones are
 * dropped.  Each record remembers its position in the source, so that reading
 * can resume there after a restart.  Does no I/O.
 */
#include "exporter/exporter.h"

#include <stdlib.h>
#include <string.h>

static const struct queue_record *
record_of(const struct telemetry_queue *queue, size_t number)
{
	return &queue->records[(queue->first + number) % QUEUE_RECORDS_MAX];
}

void
queue_add(struct telemetry_queue *queue, const struct json_writer *record,
    int64_t time_ns, const struct queue_place *place, int64_t now_ns)
{
	struct queue_record *last = &queue->records[(queue->first +
	    queue->count) % QUEUE_RECORDS_MAX];
	char *text = record->failed || now_ns - time_ns > QUEUE_LATE_NS ?
	    NULL : malloc(record->length);

	if (text == NULL) {
		queue->lost++;
		return;
	}
	memcpy(text, record->bytes, record->length);
	*last = (struct queue_record){ text, record->length, time_ns, *place };
	queue->count++;
}

void
queue_drop_late(struct telemetry_queue *queue, int64_t now_ns)
{
	while (queue->count > 0 &&
	    now_ns - record_of(queue, 0)->time_ns > QUEUE_LATE_NS) {
		queue_remove(queue, 1);
		queue->lost++;
	}
}

size_t
queue_batch(const struct telemetry_queue *queue, struct json_writer *text)
{
	size_t count = queue->count < QUEUE_BATCH_MAX ? queue->count :
	    QUEUE_BATCH_MAX, i;

	for (i = 0; i < count; i++) {
		json_writer_add(text, ",", i > 0);
		json_writer_add(text, record_of(queue, i)->text,
		    record_of(queue, i)->length);
	}
	return count;
}

void
queue_remove(struct telemetry_queue *queue, size_t count)
{
	for (; count > 0 && queue->count > 0; count--) {
		free(queue->records[queue->first].text);
		queue->first = (queue->first + 1) % QUEUE_RECORDS_MAX;
		queue->count--;
	}
}

const struct queue_place *
queue_place(const struct telemetry_queue *queue)
{
	return queue->count > 0 ? &record_of(queue, 0)->place : NULL;
}
