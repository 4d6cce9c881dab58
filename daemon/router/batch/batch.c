#include "router/batch/batch.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "http/http_response.h"
#include "lib/str.h"
#include "lib/util.h"
#include "router/engine/client.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "text/request_id.h"

/* The default of routes[].batch, for a model without a route. */
#define INPUTS_DEFAULT	32
/* Larger requests are not split, so that their responses need no buffering. */
#define INPUTS_MAX	4096
#define RUNNING_MAX	16
/* Parts per backend.  More would add queueing without improving the balance. */
#define PARTS_EACH	4
#define PARTS_MAX	(RUNNING_MAX * PARTS_EACH)
#define BACKENDS_BYTES	96

struct batch_part {
	struct batch		*batch;
	struct request		*request;	/* NULL if not running */
	struct split_share	 share;
	struct json_writer	 response;	/* raw response */
	struct json_writer	 vectors; /* extracted from the response */
	int			 status;
	char			 type[HTTP_TYPE_BYTES];
};

struct batch {
	/* The timer fires when a part ends.  It must be the first field. */
	uv_timer_t		 timer;
	struct request		*request;	/* NULL once it has ended */
	struct json_part	 inputs;
	struct split_sums	 sums;
	unsigned int		 kinds;
	struct replica_needs	 needs;		/* what each part requires */
	size_t			 started, running, running_max, count;
	/* Counted in router->batch_bytes. */
	size_t			 held_bytes;
	struct token_charge	 charge;	/* of all parts */
	uint64_t		 begun_ns;
	bool			 cacheable;	/* all parts are cacheable */
	/*
	 * The first part that failed, and the error, or NULL to relay the
	 * part's response.
	 */
	struct batch_part	*failed;
	const char		*why;
	/* Backends used: "n1/a n2/b". */
	char			 backends[BACKENDS_BYTES];
	struct batch_part	 parts[];
};

static void	on_timer(uv_timer_t *timer);

static struct request *
next_part(const struct batch *batch, size_t *index)
{
	struct request *request = NULL;

	while (request == NULL && *index < batch->started)
		request = batch->parts[(*index)++].request;
	return request;
}

static void
free_batch(struct batch *batch)
{
	struct request *parent = batch->request, *request;
	struct router *router = parent->worker->router;
	size_t i = 0;

	batch->request = NULL;
	while ((request = next_part(batch, &i)) != NULL)
		request_leave(request);
	parent->usage.charge = batch->charge;
	parent->usage.is_exact = batch->charge.estimated == 0 &&
	    batch->charge.prompt > 0 &&
	    batch->charge.prompt == parent->usage.prompt_tokens;
	for (i = 0; i < batch->started; i++) {
		json_writer_free(&batch->parts[i].response);
		json_writer_free(&batch->parts[i].vectors);
	}
	atomic_fetch_sub(&router->batch_bytes, batch->held_bytes);
	uv_close((uv_handle_t *)&batch->timer, worker_free_handle);
}

static void
fail_part(struct batch_part *part, int status, const char *why)
{
	struct batch *batch = part->batch;

	uv_timer_start(&batch->timer, on_timer, 0, 0);
	if (batch->failed != NULL)
		return;
	batch->failed = part;
	batch->why = why;
	part->status = status;
}

static void
on_part_write(struct request *request, const char *bytes, size_t length)
{
	struct batch_part *part = request->part;
	struct batch *batch = part->batch;
	struct router *router = batch->request->worker->router;

	if (batch->failed != NULL || length == 0)
		return;
	batch->held_bytes += length;
	if (atomic_fetch_add(&router->batch_bytes, length) + length >
	    atomic_load(&router->batch_bytes_max))
		fail_part(part, 503,
		    "not enough buffer space for the response");
	else
		json_writer_add(&part->response, bytes, length);
}

static void
on_part_begin(struct request *request, const struct httpd_reply *response)
{
	struct batch_part *part = request->part;

	if (part->batch->failed == NULL)
		part->status = response->status;
	request_reply_type(response, part->type, sizeof(part->type));
	on_part_write(request, response->part, response->part_bytes);
	if (response->taken)
		free((char *)response->part);
}

static struct json_part
part_of(const struct json_writer *text)
{
	return (struct json_part){ text->bytes != NULL ? text->bytes : "",
		text->length };
}

/* The first part's response is kept as the template for the merged one. */
static void
extract_vectors(struct batch_part *part)
{
	struct batch *batch = part->batch;
	int error = part->response.failed ? -ENOMEM :
	    split_append(&part->vectors, &batch->sums, part_of(&part->response),
	    &part->share);

	if (error == -ENOMEM)
		fail_part(part, 503, "out of memory");
	else if (error != 0)
		fail_part(part, 502,
		    "a backend did not return a vector for each input");
	if (part != batch->parts)
		json_writer_free(&part->response);
}

static void
record_backend(struct batch *batch, const struct ticket *ticket)
{
	char place[2 * SCHEDULE_NAME_BYTES + 2];
	size_t length = strlen(batch->backends);

	str_setf(place, sizeof(place), " %s/%s ", ticket->result.node,
	    ticket->result.backend);
	if (strstr(batch->backends, place) == NULL &&
	    length + strlen(place) < sizeof(batch->backends))
		memcpy(batch->backends + length - 1, place, strlen(place) + 1);
}

/* Log the parent with the details of the first part, or of the failed one. */
static void
copy_to_parent(struct batch_part *part)
{
	struct request *parent = part->batch->request;
	const struct ticket *ticket = &part->request->ticket;
	struct ticket *logged = &parent->ticket;

	memcpy(logged->result.node, ticket->result.node,
	    sizeof(logged->result.node));
	memcpy(logged->result.backend, ticket->result.backend,
	    sizeof(logged->result.backend));
	memcpy(logged->result.excluded, ticket->result.excluded,
	    sizeof(logged->result.excluded));
	memcpy(logged->result.why, ticket->result.why,
	    sizeof(logged->result.why));
	logged->result.outcome = ticket->result.outcome;
	logged->result.retry_after_ms = ticket->result.retry_after_ms;
	logged->result.waited_ms = ticket->result.waited_ms;
	logged->failures = ticket->failures;
	parent->routing.own_error = part->request->routing.own_error;
	parent->routing.searched = part->request->routing.searched;
	free(parent->response.error);
	parent->response.error = part->request->response.error;
	part->request->response.error = NULL;
	parent->server = part->request->server;
}

static void
on_part_end(struct request *request)
{
	struct batch_part *part = request->part;
	struct batch *batch = part->batch;
	struct request *parent;

	batch->charge.prompt += request->usage.charge.prompt;
	batch->charge.estimated += request->usage.charge.estimated;
	if (batch->request != NULL && batch->failed == NULL) {
		parent = batch->request;
		parent->usage.prompt_tokens += request->usage.prompt_tokens;
		if (parent->ticket.result.attempts <
		    request->ticket.result.attempts)
			parent->ticket.result.attempts =
			    request->ticket.result.attempts;
		if (part->status >= 400)
			fail_part(part, part->status, NULL);
		else if (request->response.state != DROVER_REQUEST_STATE_DONE)
			fail_part(part, 502,
			    "a backend's response was interrupted");
		else
			extract_vectors(part);
		if (part == batch->parts || part == batch->failed)
			copy_to_parent(part);
		record_backend(batch, &request->ticket);
		batch->cacheable = batch->cacheable && request->cache.storable;
		uv_timer_start(&batch->timer, on_timer, 0, 0);
	}
	part->request = NULL;
	batch->running--;
}

static const struct response_filter part_filter = {
	.begin = on_part_begin,
	.write = on_part_write,
	.end = on_part_end,
};

static const struct batch_ops batch_ops = {
	.next = next_part,
	.free = free_batch,
};

/* Make a part share the request head of its parent, which outlives it. */
static void
copy_head(struct request *request, const struct request *parent, size_t number)
{
	request->endpoint = parent->endpoint;
	request->dialect = parent->dialect;
	request->head.method = parent->head.method;
	request->head.path = parent->head.path;
	request->head.query = parent->head.query;
	request->head.headers = parent->head.headers;
	request->head.header_count = parent->head.header_count;
	request->caller = parent->caller;
	/* The deadline is relative to the parent's arrival. */
	request->arrived_ns = parent->arrived_ns;
	request->arrived_ms = parent->arrived_ms;
	str_setf(request->id, sizeof(request->id), "%s.%u", CLIP(parent->id,
	    REQUEST_ID_STEM_MAX), (unsigned int)(number % 100));
	memcpy(request->trace, parent->trace, sizeof(request->trace));
	request->head.target = parent->head.target;
	request->head.lists_hop_headers = parent->head.lists_hop_headers;
	request->kind = parent->kind;
}

static void
begin_part(struct batch *batch)
{
	struct batch_part *part = &batch->parts[batch->started++];
	const struct request *parent = batch->request;
	struct json_writer body = { 0 };
	struct request *request;

	split_request(&body, (struct json_part){ parent->body.data,
	    parent->body.bytes }, batch->inputs, &part->share);
	json_writer_add(&body, "", 1);
	request = body.failed ? NULL : request_new(batch->request->client, "",
	    0, 0);
	if (request == NULL) {
		json_writer_free(&body);
		fail_part(part, 503, "out of memory");
		return;
	}
	copy_head(request, batch->request, batch->started);
	request->part = part;
	request->filter = &part_filter;
	request_set_body(request, body.bytes, body.length);
	request->ticket.spreads = true;
	request->ticket.kinds = batch->kinds;
	request->ticket.needs = batch->needs;
	part->request = request;
	batch->running++;
	phase_run(request, PHASE_PARSE);
}

/* Send the response, taking ownership of the text.  This frees the batch. */
static void
send_response(struct batch *batch, int status, const char *type,
    struct json_writer *text)
{
	const struct json_writer body = *text;

	*text = (struct json_writer){ 0 };
	response_send(batch->request, status, type, body.bytes, body.length);
}

static void
send_failure(struct batch *batch)
{
	struct request *request = batch->request;
	struct batch_part *part = batch->failed;

	response_retry_after(request, request->ticket.result.retry_after_ms);
	if (batch->why != NULL)
		response_error(request, part->status, batch->why);
	else
		send_response(batch, part->status, part->type, &part->response);
}

static void
merge_parts(struct batch *batch, struct json_writer *to)
{
	struct json_writer frame = { 0 }, *vectors;
	size_t i, place;

	batch->sums.took_ns = (int64_t)(uv_hrtime() - batch->begun_ns);
	place = split_frame(&frame, part_of(&batch->parts[0].response),
	    &batch->sums);
	to->failed = frame.failed;
	if (!frame.failed) {
		json_writer_add(to, frame.bytes, place);
		for (i = 0; i < batch->count; i++) {
			vectors = &batch->parts[i].vectors;
			if (i > 0)
				json_writer_text(to, ",");
			json_writer_add(to, vectors->bytes, vectors->length);
			json_writer_free(vectors);
		}
		json_writer_add(to, frame.bytes + place, frame.length - place);
	}
	json_writer_free(&frame);
}

static void
send_merged(struct batch *batch)
{
	struct request *request = batch->request;
	struct ticket *ticket = &request->ticket;
	char first[2 * SCHEDULE_NAME_BYTES];
	struct json_writer text = { 0 };

	merge_parts(batch, &text);
	if (text.failed) {
		json_writer_free(&text);
		response_error(request, 503, "out of memory");
		return;
	}
	str_setf(first, sizeof(first), "%s/%s", ticket->result.node,
	    ticket->result.backend);
	response_add_header(request, "Drover-Backend", first);
	batch->backends[strlen(batch->backends) - 1] = '\0';
	str_fmt(ticket->result.why, sizeof(ticket->result.why),
	    "%u parts, served by%s", (unsigned int)batch->count,
	    batch->backends);
	batch->request->cache.storable = batch->cacheable;
	send_response(batch, 200, batch->parts[0].type, &text);
}

/*
 * Start more parts, or send the response. This runs from a timer, because a
 * part can end deep inside other calls.
 */
static void
on_timer(uv_timer_t *timer)
{
	struct batch *batch = (struct batch *)timer;

	while (batch->failed == NULL && batch->started < batch->count &&
	    batch->running < batch->running_max)
		begin_part(batch);
	if (batch->failed != NULL)
		send_failure(batch);
	else if (batch->running == 0)
		send_merged(batch);
}

/*
 * Count the backends with equivalent replicas, and store their kind and
 * identity in *kinds and *needs.  Different servers compute slightly different
 * vectors, and the vectors of one response must be comparable.  Ollama is
 * preferred because it supports embeddings for any capable model, while another
 * server may have been started without them.
 */
static size_t
count_backends(struct request *request, unsigned int *kinds,
    struct replica_needs *needs)
{
	struct dispatch *dispatch = &request->worker->router->dispatch;

	*kinds = dispatch_usable_kinds(dispatch, request->model, needs) ==
	    SCHEDULE_LLAMA_SERVER ? SCHEDULE_LLAMA_SERVER : SCHEDULE_OLLAMA;
	return (size_t)DISPATCH_LOCKED(dispatch, schedule_takers(
	    dispatch->schedule, request->model, *kinds, needs,
	    dispatch_now_ms()));
}

static struct batch *
create_batch(struct json_part inputs, size_t count, size_t each,
    size_t backends)
{
	size_t i, running = MIN(backends, RUNNING_MAX);
	size_t parts = MIN((count + each - 1) / each, running * PARTS_EACH);
	struct split_share shares[PARTS_MAX];
	struct batch *batch;

	batch = calloc(1, sizeof(*batch) + parts * sizeof(batch->parts[0]));
	if (batch == NULL)
		return NULL;
	split_shares(inputs, count, shares, parts);
	for (i = 0; i < parts; i++) {
		batch->parts[i].batch = batch;
		batch->parts[i].share = shares[i];
	}
	batch->inputs = inputs;
	batch->count = parts;
	batch->running_max = running;
	batch->cacheable = true;
	batch->backends[0] = ' ';
	batch->begun_ns = uv_hrtime();
	return batch;
}

enum request_phase
batch_begin(struct request *request)
{
	struct replica_needs needs = request->ticket.needs;
	const struct config_route_entry *entry;
	size_t each, count, backends;
	struct json_part inputs;
	unsigned int kinds;

	if (request->kind != KIND_EMBED || request->part != NULL)
		return PHASE_NEXT;
	entry = request_route(request);
	each = entry == NULL ? INPUTS_DEFAULT : (size_t)entry->batch;
	/* Each input takes at least two bytes and a comma. */
	if (each == 0 || request->body.bytes < 3 * each ||
	    (strcmp(request->head.path, "/api/embed") != 0 &&
	    strcmp(request->head.path, "/v1/embeddings") != 0))
		return PHASE_NEXT;
	count = split_count(&request->fields.index, &inputs);
	backends = count > each && count <= INPUTS_MAX ?
	    count_backends(request, &kinds, &needs) : 0;
	if (backends < 2)
		return PHASE_NEXT;
	request->batch = create_batch(inputs, count, each, backends);
	if (request->batch == NULL)
		return PHASE_NEXT;
	request->batch_ops = &batch_ops;
	request->batch->request = request;
	request->batch->kinds = kinds;
	request->batch->needs = needs;
	request->response.state = DROVER_REQUEST_STATE_RUNNING;
	response_add_number(request, "Drover-Parts",
	    (int64_t)request->batch->count);
	uv_timer_init(&request->worker->loop, &request->batch->timer);
	uv_timer_start(&request->batch->timer, on_timer, 0, 0);
	return PHASE_AGAIN;
}
