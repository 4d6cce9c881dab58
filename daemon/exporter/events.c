#include "exporter/events.h"
#include "lib/str.h"

#include <stdio.h>
#include <string.h>

void
events_open(struct events *events, const char *runtime_directory,
    const char *node, int64_t last_ns)
{
	memset(events, 0, sizeof(*events));
	snprintf(events->path, sizeof(events->path), "%.4000s/core.seg",
	    runtime_directory);
	str_copy(events->node, sizeof(events->node), node);
	events->last_ns = last_ns;
}

void
events_poll(struct events *events)
{
	if (events->segment != NULL && drover_segment_liveness(events->segment,
	    0) != DROVER_WRITER_SUPERSEDED)
		return;
	drover_segment_detach(events->segment);
	events->cursor = (struct drover_event_cursor){ 0 };
	events->anew = true;
	/* A failure leaves the pointer NULL. */
	(void)drover_segment_attach(&events->segment, events->path);
}

bool
events_next(struct events *events, struct drover_event *event)
{
	uint64_t lost = events->cursor.lost;

	while (events->segment != NULL && drover_event_next(events->segment,
	    &events->cursor, event) == 1) {
		/* Events dropped before our first one are not counted. */
		if (!events->anew)
			events->lost += events->cursor.lost - lost;
		lost = events->cursor.lost;
		/* Other nodes export their own events. */
		if (strcmp(event->node, events->node) != 0 ||
		    (events->anew && event->time_ns <= events->last_ns))
			continue;
		events->anew = false;
		events->last_ns = event->time_ns;
		return true;
	}
	return false;
}
