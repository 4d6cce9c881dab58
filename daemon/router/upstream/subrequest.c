#include "lib/str.h"
#include "router/upstream/subrequest.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/buf.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"
#include "router/upstream/credentials.h"
#include "router/upstream/remote_clusters.h"
#include "router/upstream/upstream.h"

/* The limit for a buffered response. */
#define BODY_BYTES_MAX	((size_t)64 << 20)

struct subrequest {
	uv_timer_t		 timer;		/* timeout */
	struct worker		*worker;
	struct upstream_request		*outgoing; /* NULL if not running */
	struct subrequest_events	 events;
	char			*request;	/* request body */
	struct buf		 body;
	int			 status;
	int			 error;		/* failure before sending */
	char			 type[HTTP_TYPE_BYTES];
};

static void
on_closed(uv_handle_t *handle)
{
	struct subrequest *ask = (struct subrequest *)handle;

	free(ask->request);
	free(ask->body.text);
	free(ask);
}

void
subrequest_stop(struct subrequest *ask)
{
	if (ask->outgoing != NULL)
		upstream_stop(ask->outgoing);
	ask->outgoing = NULL;
	if (!uv_is_closing((uv_handle_t *)&ask->timer))
		uv_close((uv_handle_t *)&ask->timer, on_closed);
}

static void
finish_subrequest(struct subrequest *ask, int error)
{
	const struct subrequest_response answer = {
		.error = error,
		.status = ask->status,
		.type = ask->type,
		.body = http_buffer_text(&ask->body),
		.body_bytes = ask->body.length,
	};
	const struct subrequest_events events = ask->events;

	/* The memory is freed later by the loop, after done() has returned. */
	subrequest_stop(ask);
	events.done(events.context, &answer);
}

static void
on_head(void *context, const struct http_response_head *head)
{
	struct subrequest *ask = context;

	ask->status = head->status;
	str_copy(ask->type, sizeof(ask->type), head->type);
	if (ask->events.head != NULL)
		ask->events.head(ask->events.context, head->status, head->type);
}

static void
on_part(void *context, const char *bytes, size_t length)
{
	struct subrequest *ask = context;
	int error;

	/* Discard data that arrives after the subrequest was stopped. */
	if (ask->outgoing == NULL)
		return;
	if (ask->events.part != NULL) {
		ask->events.part(ask->events.context, bytes, length);
		return;
	}
	error = http_buffer_add(&ask->body, bytes, length, BODY_BYTES_MAX);
	if (error != 0)
		finish_subrequest(ask, error);
}

static void
on_done(void *context)
{
	struct subrequest *ask = context;

	ask->outgoing = NULL;
	finish_subrequest(ask, 0);
}

static void
on_failed(void *context, bool unreached, const char *why)
{
	struct subrequest *ask = context;

	(void)why;
	ask->outgoing = NULL;
	finish_subrequest(ask, unreached ? -ECONNREFUSED : -EPIPE);
}

static const struct upstream_events upstream_events = {
	.answer = { .head = on_head, .part = on_part },
	.done = on_done,
	.failed = on_failed,
};

static void
on_timeout(uv_timer_t *timer)
{
	struct subrequest *ask = (struct subrequest *)timer;

	finish_subrequest(ask, ask->error != 0 ? ask->error : -ETIMEDOUT);
}

static int
send_subrequest(struct subrequest *ask,
    const struct subrequest_options *question)
{
	const struct ask_target *target = &question->target;
	struct worker *worker = ask->worker;
	struct buf lines = { .text = worker->head,
		.room = sizeof(worker->head) };
	struct upstream upstream;
	struct upstream_options options = {
		.upstream = &upstream,
		.method = question->method,
		.target = question->path,
		.headers = &lines,
		.body = ask->request,
		.body_bytes = question->length,
	};

	if (!dispatch_upstream(&worker->router->dispatch, target->node,
	    target->backend, &upstream))
		return -ENOENT;
	if (question->length > 0 || strcmp(question->method, "GET") != 0)
		buf_header(&lines, "Content-Type", "application/json");
	if (upstream.abroad)
		buf_header(&lines, CLUSTERS_HOPS, "1");
	if (!upstream.here) {
		buf_header(&lines, "Drover-Node", upstream.node);
		buf_header(&lines, "Drover-Backend", upstream.backend);
		if (question->request != NULL)
			credentials_forward(question->request, &lines,
			    &upstream);
	}
	ask->outgoing = lines.failed ? NULL : upstream_start(worker, &options,
	    &upstream_events, ask);
	return ask->outgoing == NULL ? -ECONNREFUSED : 0;
}

struct subrequest *
subrequest_start(struct worker *worker,
    const struct subrequest_options *question, uint64_t patience_ms,
    const struct subrequest_events *events)
{
	struct subrequest *ask = calloc(1, sizeof(*ask));

	if (ask == NULL)
		return NULL;
	ask->request = malloc(question->length + 1);
	if (ask->request == NULL) {
		free(ask);
		return NULL;
	}
	if (question->length > 0)
		memcpy(ask->request, question->body, question->length);
	ask->worker = worker;
	ask->events = *events;
	uv_timer_init(&worker->loop, &ask->timer);
	ask->error = send_subrequest(ask, question);
	uv_timer_start(&ask->timer, on_timeout, ask->error != 0 ? 0 :
	    patience_ms, 0);
	return ask;
}
