/*
 * A segment holds only 79 bytes of an event's text.  Restore the rest from the
 * records of the event's fault or plan.
 */
#ifndef DROVER_TEXT_EVENT_RECORDS_H
#define DROVER_TEXT_EVENT_RECORDS_H

#include <stdbool.h>
#include <stddef.h>

#include <drover/segment.h>

#define EVENT_FULL_BYTES	512

/* Rows whose generation is 0 are ignored. */
struct event_records {
	struct drover_audit_row	*audit;
	struct drover_fault_row	*faults;
	struct drover_plan_row	*plans;
	size_t			 audit_count, fault_count, plan_count;
};

/*
 * Copy the records from an image of a segment, and omit those that cannot be
 * read.  The caller releases them with event_records_free().
 */
void	event_records_read(struct event_records *records,
	    const struct drover_segment *image);
void	event_records_free(struct event_records *records);
/* Return true if the event's text fills its field. */
bool	event_records_needed(const struct drover_event *event);
/* Return the event's text.  It ends with " ..." if a part is still missing. */
const char *event_records_complete(const struct event_records *records,
	    const struct drover_event *event, char text[EVENT_FULL_BYTES]);

#endif
