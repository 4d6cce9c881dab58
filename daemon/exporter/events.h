/* Read this node's events from core.seg, following restarts of the core. */
#ifndef DROVER_EXPORTER_EVENTS_H
#define DROVER_EXPORTER_EVENTS_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include <drover/segment.h>

struct events {
	char				 path[PATH_MAX];
	char				 node[64];
	struct drover_segment		*segment; /* NULL if not attached */
	struct drover_event_cursor	 cursor;
	int64_t				 last_ns; /* time of the last event */
	/* Just attached, so skip events that were already returned. */
	bool				 anew;
	uint64_t			 lost; /* overwritten before reading */
};

/* Start reading with the first event after last_ns. */
void	events_open(struct events *events, const char *runtime_directory,
	    const char *node, int64_t last_ns);
/* Reattach if the core has restarted.  Call this once a second. */
void	events_poll(struct events *events);
/* Read the next event.  Returns false if none is available. */
bool	events_next(struct events *events, struct drover_event *event);

#endif
