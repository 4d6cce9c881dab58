#include "core/publish/report_stream.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Low enough that one more part stays well below the link's buffer limit. */
#define WAITING_BYTES	(LINKS_WAITING_BYTES_MAX / 4)

struct telling_record *
telling_record(struct flight_record *record)
{
	struct telling_record *made = record == NULL ? NULL :
	    malloc(sizeof(*made));

	if (made == NULL)
		free(record);
	else
		*made = (struct telling_record){ record, 1 };
	return made;
}

void
telling_drop(struct telling_record *record)
{
	if (record == NULL || --record->holders > 0)
		return;
	free(record->record);
	free(record);
}

void
telling_all_drop(struct telling_all *all)
{
	while (all->count > 0)
		telling_drop(all->parts[--all->count]);
}

static int
build_all_parts(struct telling_all *all, struct report *report)
{
	uint32_t parts = report_parts(report);

	if (all->count > 0)
		return 0;
	if (parts > TELLING_RECORDS)
		return -ENOBUFS;
	while (all->count < parts) {
		all->parts[all->count] = telling_record(report_part(report,
		    all->count));
		if (all->parts[all->count] == NULL) {
			telling_all_drop(all);
			return -ENOMEM;
		}
		all->count++;
	}
	return 0;
}

void
telling_clear(struct telling *telling)
{
	while (telling->first < telling->next)
		telling_drop(telling->records[telling->first++ %
		    TELLING_RECORDS]);
}

static int
queue_record(struct telling *telling, struct telling_record *record)
{
	if (telling->next - telling->first == TELLING_RECORDS)
		return -ENOBUFS;
	record->holders++;
	telling->records[telling->next++ % TELLING_RECORDS] = record;
	return 0;
}

static int
send_queued(struct telling *telling, const struct telling_link *link)
{
	struct telling_record *next;
	int error = 0;

	while (error == 0 && telling->first < telling->next &&
	    links_waiting(link->links, link->node) < WAITING_BYTES) {
		next = telling->records[telling->first++ % TELLING_RECORDS];
		error = links_send(link->links, link->node, link->type,
		    next->record, next->record->bytes);
		telling_drop(next);
	}
	if (error != 0)
		telling_clear(telling);
	return error;
}

static int
offer_record(const struct telling_link *link,
    const struct telling_record *record)
{
	return links_offer(link->links, link->node, link->type,
	    record->record, record->record->bytes);
}

int
telling_begin(struct telling *telling, const struct telling_link *link,
    struct report *report, struct telling_all *all)
{
	uint32_t part;
	int error;

	telling_clear(telling);
	error = build_all_parts(all, report);
	if (error == 0)
		error = offer_record(link, all->parts[0]);
	for (part = 1; error == 0 && part < all->count; part++)
		error = queue_record(telling, all->parts[part]);
	if (error != 0)
		telling_clear(telling);
	return error != 0 ? error : send_queued(telling, link);
}

int
telling_step(struct telling *telling, const struct telling_link *link,
    struct telling_record *step)
{
	int error = 0;

	if (telling->first == telling->next) {
		error = step == NULL ? 0 : offer_record(link, step);
		if (error != -ENOBUFS)
			return error;
		error = 0;
	}
	/* The link may still be busy with the last part, so queue the step. */
	if (step != NULL)
		error = queue_record(telling, step);
	if (error != 0)
		telling_clear(telling);
	return error != 0 ? error : send_queued(telling, link);
}
