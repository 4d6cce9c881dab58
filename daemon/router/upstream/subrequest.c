#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "lib/buf.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "protocol/json_output.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"
#include "router/upstream/remote_clusters.h"
#include "router/upstream/subrequest.h"
#include "router/upstream/upstream.h"

/* The limit for a buffered response. */
#define BODY_BYTES_MAX	((size_t)64 << 20)

struct subrequest {
	uv_timer_t		 timer;		/* timeout */
	struct worker		*worker;
	struct backend_ref	 target;
	struct upstream_request	*outgoing; /* NULL if not running */
	struct subrequest_events	 events;
	char			*request;	/* request body */
	struct buf		 body;
	int			 status;
	int			 error;		/* failure before sending */
	char			 type[HTTP_TYPE_BYTES];
};

struct fanout_part {
	struct fanout		*fanout;
	struct subrequest	*subrequest;	/* NULL once finished */
	size_t			 index;
};

struct fanout {
	void			(*done)(void *context,
				    const struct fanout_response *responses,
				    size_t count);
	void			*context;
	struct fanout_part	*parts;
	struct fanout_response	*responses;
	size_t			 count, left;
};

static void
on_closed(uv_handle_t *handle)
{
	struct subrequest *subrequest = (struct subrequest *)handle;

	free(subrequest->request);
	free(subrequest->body.text);
	free(subrequest);
}

void
subrequest_stop(struct subrequest *subrequest)
{
	if (subrequest->outgoing != NULL)
		upstream_stop(subrequest->outgoing);
	subrequest->outgoing = NULL;
	if (!uv_is_closing((uv_handle_t *)&subrequest->timer))
		uv_close((uv_handle_t *)&subrequest->timer, on_closed);
}

void
subrequest_get_key(struct worker *worker, const struct backend_ref *target,
    char key[KEY_FILE_BYTES])
{
	struct upstream upstream;

	key[0] = '\0';
	if (dispatch_upstream(&worker->router->dispatch, target->node,
	    target->backend, &upstream))
		credentials_get_key(worker->router, &upstream, key);
}

static void
finish_subrequest(struct subrequest *subrequest, int error)
{
	const struct subrequest_response response = {
		.error = error,
		.status = subrequest->status,
		.type = subrequest->type,
		.body = http_buffer_text(&subrequest->body),
		.body_bytes = subrequest->body.length,
	};
	const struct subrequest_events events = subrequest->events;
	char key[KEY_FILE_BYTES];

	if (subrequest->status >= 400) {
		subrequest_get_key(subrequest->worker, &subrequest->target,
		    key);
		secret_mask(subrequest->body.text, subrequest->body.length,
		    key);
	}
	/* The memory is freed later by the loop, after done() has returned. */
	subrequest_stop(subrequest);
	events.done(events.context, &response);
}

static void
on_head(void *context, const struct http_response_head *head)
{
	struct subrequest *subrequest = context;

	subrequest->status = head->status;
	str_clip(subrequest->type, sizeof(subrequest->type), head->type);
	if (subrequest->events.head != NULL)
		subrequest->events.head(subrequest->events.context,
		    head->status, head->type);
}

static void
on_part(void *context, const char *bytes, size_t length)
{
	struct subrequest *subrequest = context;
	int error;

	/* Discard data that arrives after the subrequest was stopped. */
	if (subrequest->outgoing == NULL)
		return;
	if (subrequest->events.part != NULL) {
		subrequest->events.part(subrequest->events.context, bytes,
		    length);
		return;
	}
	error = http_buffer_add(&subrequest->body, bytes, length,
	    BODY_BYTES_MAX);
	if (error != 0)
		finish_subrequest(subrequest, error);
}

static void
on_done(void *context)
{
	struct subrequest *subrequest = context;

	subrequest->outgoing = NULL;
	finish_subrequest(subrequest, 0);
}

static void
on_failed(void *context, bool unreached, const char *why)
{
	struct subrequest *subrequest = context;

	(void)why;
	subrequest->outgoing = NULL;
	finish_subrequest(subrequest, unreached ? -ECONNREFUSED : -EPIPE);
}

static void
on_more(void *context)
{
	const struct subrequest *subrequest = context;

	subrequest->events.more(subrequest->events.context);
}

bool
subrequest_part(struct subrequest *subrequest, const char *bytes, size_t length)
{
	uv_buf_t part = uv_buf_init((char *)bytes, (unsigned int)length);

	uv_timer_again(&subrequest->timer);
	return upstream_part(subrequest->outgoing, &part, 1) == 0;
}

void
subrequest_pause(struct subrequest *subrequest, bool paused)
{
	if (subrequest->outgoing != NULL)
		upstream_watch(subrequest->outgoing,
		    paused ? 0 : STREAM_READ_BYTES);
}

static const struct upstream_events upstream_events = {
	.response = { .head = on_head, .part = on_part },
	.done = on_done,
	.failed = on_failed,
};

static void
on_timeout(uv_timer_t *timer)
{
	struct subrequest *subrequest = (struct subrequest *)timer;

	finish_subrequest(subrequest, subrequest->error != 0 ?
	    subrequest->error : -ETIMEDOUT);
}

/* An address that drops packets must leave time for the next one. */
static void
on_half_timeout(uv_timer_t *timer)
{
	struct subrequest *subrequest = (struct subrequest *)timer;
	uint64_t timeout_ms = uv_timer_get_repeat(timer);
	bool connected;

	uv_timer_start(timer, on_timeout, timeout_ms - timeout_ms / 2,
	    timeout_ms);
	(void)upstream_silent_ms(subrequest->outgoing, &connected);
	if (!connected)
		(void)upstream_try_next_address(subrequest->outgoing);
}

static int
send_subrequest(struct subrequest *subrequest,
    const struct subrequest_options *query)
{
	const struct backend_ref *target = &query->target;
	struct worker *worker = subrequest->worker;
	struct buf lines = { .text = worker->head,
		.capacity = sizeof(worker->head) };
	bool streams = subrequest->events.more != NULL;
	struct upstream upstream;
	struct upstream_options options = {
		.upstream = &upstream,
		.method = query->method,
		.target = query->path,
		.headers = &lines,
		.body = subrequest->request,
		.body_bytes = streams ? 0 : query->length,
		.more = streams ? on_more : NULL,
	};

	if (query->peer != NULL)
		upstream = *query->peer;
	else if (!dispatch_upstream(&worker->router->dispatch, target->node,
	    target->backend, &upstream))
		return -ENOENT;
	if (streams) {
		buf_text(&lines, "Content-Length: ");
		buf_number(&lines, query->length);
		buf_text(&lines, "\r\n");
	} else if (query->length > 0 || strcmp(query->method, "GET") != 0)
		buf_header(&lines, "Content-Type", "application/json");
	if (upstream.in_remote_cluster)
		buf_header(&lines, CLUSTERS_HOPS, "1");
	if (!upstream.is_local) {
		buf_header(&lines, "Drover-Node", upstream.node);
		buf_header(&lines, "Drover-Backend", upstream.backend);
		if (query->request != NULL)
			credentials_forward(query->request, &lines, &upstream);
	}
	subrequest->outgoing = lines.failed ? NULL : upstream_start(worker,
	    &options, &upstream_events, subrequest);
	return subrequest->outgoing == NULL ? -ECONNREFUSED : 0;
}

struct subrequest *
subrequest_start(struct worker *worker,
    const struct subrequest_options *query, uint64_t timeout_ms,
    const struct subrequest_events *events)
{
	struct subrequest *subrequest = calloc(1, sizeof(*subrequest));
	size_t length = events->more != NULL ? 0 : query->length;

	if (subrequest == NULL ||
	    (subrequest->request = malloc(length + 1)) == NULL) {
		free(subrequest);
		return NULL;
	}
	if (length > 0)
		memcpy(subrequest->request, query->body, length);
	subrequest->worker = worker;
	subrequest->target = query->target;
	subrequest->events = *events;
	uv_timer_init(&worker->loop, &subrequest->timer);
	subrequest->error = send_subrequest(subrequest, query);
	/* Each part of a streamed body restarts the whole timeout. */
	if (subrequest->error == 0 && events->more == NULL)
		uv_timer_start(&subrequest->timer, on_half_timeout,
		    timeout_ms / 2, timeout_ms);
	else
		uv_timer_start(&subrequest->timer, on_timeout,
		    subrequest->error != 0 ? 0 : timeout_ms, timeout_ms);
	return subrequest;
}

struct subrequest *
subrequest_json(struct worker *worker, struct subrequest_options query,
    json_t *body, uint64_t timeout_ms, const struct subrequest_events *events)
{
	char *text = json_output_text(body);
	struct subrequest *subrequest;

	query.body = text;
	query.length = text == NULL ? 0 : strlen(text);
	subrequest = subrequest_start(worker, &query, timeout_ms, events);
	free(text);
	return subrequest;
}

void
fanout_stop(struct fanout *fanout)
{
	size_t i;

	for (i = 0; i < fanout->count; i++) {
		if (fanout->parts[i].subrequest != NULL)
			subrequest_stop(fanout->parts[i].subrequest);
		free(fanout->responses[i].body);
	}
	free(fanout->parts);
	free(fanout->responses);
	free(fanout);
}

static void
on_part_done(void *context, const struct subrequest_response *response)
{
	struct fanout_part *part = context;
	struct fanout *fanout = part->fanout;
	struct fanout_response *own = &fanout->responses[part->index];

	part->subrequest = NULL;
	own->error = response->error;
	own->status = response->status;
	if (response->error == 0) {
		own->body = malloc(response->body_bytes + 1);
		own->error = own->body == NULL ? -ENOMEM : 0;
	}
	if (own->body != NULL) {
		memcpy(own->body, response->body, response->body_bytes);
		own->body[response->body_bytes] = '\0';
		own->body_bytes = response->body_bytes;
	}
	if (--fanout->left > 0)
		return;
	fanout->done(fanout->context, fanout->responses, fanout->count);
	fanout_stop(fanout);
}

struct fanout *
fanout_start(struct worker *worker, const struct subrequest_options *queries,
    size_t count, uint64_t timeout_ms, void (*done)(void *context,
    const struct fanout_response *responses, size_t count), void *context)
{
	struct fanout *fanout = calloc(1, sizeof(*fanout));
	const struct subrequest_options *query;
	struct subrequest_events events = { .done = on_part_done };
	struct fanout_part *part;
	size_t i;

	if (fanout == NULL)
		return NULL;
	fanout->parts = calloc(count + 1, sizeof(fanout->parts[0]));
	fanout->responses = calloc(count + 1, sizeof(fanout->responses[0]));
	if (fanout->parts != NULL && fanout->responses != NULL)
		fanout->count = count;
	fanout->done = done;
	fanout->context = context;
	for (i = 0; i < fanout->count; i++) {
		query = &queries[i];
		part = &fanout->parts[i];
		*part = (struct fanout_part){ .fanout = fanout, .index = i };
		fanout->responses[i] = (struct fanout_response){
			.target = query->target, .kind = query->kind,
			.error = -ENOMEM };
		events.context = part;
		part->subrequest = subrequest_start(worker, query, timeout_ms,
		    &events);
		fanout->left += part->subrequest != NULL;
	}
	if (fanout->left > 0)
		return fanout;
	fanout_stop(fanout);
	return NULL;
}
