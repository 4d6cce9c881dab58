#include "core/sample/router_reader.h"

#include <stdio.h>
#include <string.h>

/* Emit an event for a request.  Requests beyond the limit are only counted. */
static void
report_request(const struct drover_request_row *request, enum event_id id,
    size_t number, const struct event_sink *sink)
{
	char object[48];

	if (number >= INTERRUPTED_MAX)
		return;
	snprintf(object, sizeof(object), "request/%.39s", request->id);
	event_emit(sink, id, object, "%.40s for %.30s", request->model,
	    request->key[0] == '\0' ? "an anonymous client" : request->key);
}

static void
report_remainder(enum event_id id, size_t count, const struct event_sink *sink)
{
	if (count >= INTERRUPTED_MAX)
		event_emit(sink, id, "process/router", "%zu more request(s)",
		    count - INTERRUPTED_MAX + 1);
}

void
interrupted_report_drain(int64_t *index, const struct drover_node_row *node,
    const struct router_reader *router, const struct event_sink *sink)
{
	const struct drover_request_row *request;
	size_t count = 0;

	if (node->drain != DROVER_NODE_DRAIN_LATE ||
	    node->drain_index == *index)
		return;
	*index = node->drain_index;
	ROUTER_READER_EACH(request, router, REQUEST)
		if (request->state == DROVER_REQUEST_STATE_RUNNING &&
		    strcmp(request->backend_node, node->name) == 0)
			report_request(request, EVENT_REQUEST_LEFT, ++count,
			    sink);
	report_remainder(EVENT_REQUEST_LEFT, count, sink);
}

void
interrupted_report_exit(const struct router_reader *router,
    const struct event_sink *sink)
{
	const struct drover_request_row *request;
	size_t count = 0;

	ROUTER_READER_EACH(request, router, REQUEST)
		if (strcmp(request->why, ROUTER_ENDED) == 0)
			report_request(request, EVENT_REQUEST_CUT, ++count,
			    sink);
	report_remainder(EVENT_REQUEST_CUT, count, sink);
}
