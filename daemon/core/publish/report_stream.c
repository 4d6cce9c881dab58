#include "core/publish/report.h"

#include <errno.h>
#include <stdlib.h>

/* Low enough that one more part stays well below the link's buffer limit. */
#define WAITING_BYTES	(LINKS_WAITING_BYTES_MAX / 4)

struct report_stream_record *
report_stream_wrap(struct flight_record *record)
{
	struct report_stream_record *made = record == NULL ? NULL :
	    malloc(sizeof(*made));

	if (made == NULL)
		free(record);
	else
		*made = (struct report_stream_record){ record, 1 };
	return made;
}

void
report_stream_release(struct report_stream_record *record)
{
	if (record == NULL || --record->holders > 0)
		return;
	free(record->record);
	free(record);
}

void
report_stream_step(struct report *report, bool has_narrow,
    struct report_stream_record *steps[2])
{
	steps[true] = report_stream_wrap(has_narrow ?
	    report_narrow_step(report) : NULL);
	steps[false] = report_stream_wrap(report_step(report));
}

void
report_stream_release_full(struct report_stream_full *all)
{
	while (all->count > 0)
		report_stream_release(all->parts[--all->count]);
}

static int
build_all_parts(struct report_stream_full *all, struct report *report,
    bool is_narrow)
{
	uint32_t parts = report_parts(report);

	if (all->count > 0)
		return 0;
	if (parts > REPORT_STREAM_RECORDS)
		return -ENOBUFS;
	while (all->count < parts) {
		all->parts[all->count] = report_stream_wrap(report_part(report,
		    all->count, is_narrow));
		if (all->parts[all->count] == NULL) {
			report_stream_release_full(all);
			return -ENOMEM;
		}
		all->count++;
	}
	return 0;
}

void
report_stream_clear(struct report_stream *stream)
{
	while (stream->first < stream->next)
		report_stream_release(stream->records[stream->first++ %
		    REPORT_STREAM_RECORDS]);
}

static int
queue_record(struct report_stream *stream, struct report_stream_record *record)
{
	if (stream->next - stream->first == REPORT_STREAM_RECORDS)
		return -ENOBUFS;
	record->holders++;
	stream->records[stream->next++ % REPORT_STREAM_RECORDS] = record;
	return 0;
}

static int
send_queued(struct report_stream *stream, const struct report_stream_link *link)
{
	struct report_stream_record *next;
	int error = 0;

	while (error == 0 && stream->first < stream->next &&
	    links_waiting(link->links, link->node) < WAITING_BYTES) {
		next = stream->records[stream->first++ % REPORT_STREAM_RECORDS];
		error = links_send(link->links, link->node, link->type,
		    next->record, next->record->bytes);
		report_stream_release(next);
	}
	if (error != 0)
		report_stream_clear(stream);
	return error;
}

static int
offer_record(const struct report_stream_link *link,
    const struct report_stream_record *record)
{
	return links_offer(link->links, link->node, link->type,
	    record->record, record->record->bytes);
}

int
report_stream_start(struct report_stream *stream,
    const struct report_stream_link *link,
    struct report *report, struct report_stream_full *all)
{
	uint32_t part;
	int error;

	report_stream_clear(stream);
	error = build_all_parts(all, report, link->is_narrow);
	if (error == 0)
		error = offer_record(link, all->parts[0]);
	for (part = 1; error == 0 && part < all->count; part++)
		error = queue_record(stream, all->parts[part]);
	if (error != 0)
		report_stream_clear(stream);
	return error != 0 ? error : send_queued(stream, link);
}

int
report_stream_send(struct report_stream *stream,
    const struct report_stream_link *link, struct report_stream_record *step)
{
	int error = 0;

	if (stream->first == stream->next) {
		error = step == NULL ? 0 : offer_record(link, step);
		if (error != -ENOBUFS)
			return error;
		error = 0;
	}
	/* The link may still be busy with the last part, so queue the step. */
	if (step != NULL)
		error = queue_record(stream, step);
	if (error != 0)
		report_stream_clear(stream);
	return error != 0 ? error : send_queued(stream, link);
}
