/*
 * Keeps a model load going after its client has left.  Ollama aborts a load
 * when the client disconnects, so the next request would start again from the
 * beginning.  The router therefore keeps one abandoned request open for each
 * model and backend.  A non-streaming response does not show when the load has
 * finished, so that request is kept for as long as the load may take.
 *
 * This is not done for intercepted clients.  A kept request can occupy a slot,
 * and Ollama can leak the slot of a stream that is cut (ollama#17131).
 */

#include <stdlib.h>
#include <string.h>

#include "backend/backend_llama.h"
#include "lib/json_writer.h"
#include "lib/util.h"
#include "router/engine/request.h"
#include "router/engine/router.h"
#include "router/engine/worker.h"
#include "router/proxy/forward.h"
#include "router/proxy/weights_check.h"
#include "router/upstream/subrequest.h"
#include "router/upstream/upstream.h"

/* How long a kept response may run after its head has arrived. */
#define FINISH_MS	1000
#define QUERY_MS	5000

struct load {
	struct worker		*worker;
	struct upstream_request	*outgoing;
	struct subrequest	*subrequest;	/* unless taken over */
	LIST_ENTRY(load)	 of_worker;
	bool			 is_local;
	bool			 whole; /* the response is not streamed */
	/* The deadline from ticket_keep_load() in loop time, or 0. */
	int64_t			 until_ms;
	/* When to cut a response that has begun, in loop time, or 0. */
	int64_t			 cut_ms;
	struct backend_ref	 target;
	char			 model[SCHEDULE_MODEL_BYTES];
};

static void
free_load(struct load *load)
{
	struct dispatch *dispatch = &load->worker->router->dispatch;

	if (load->until_ms != 0) {
		uv_mutex_lock(&dispatch->mutex);
		schedule_release_load(dispatch->schedule, load->target.node,
		    load->target.backend, load->model);
		uv_mutex_unlock(&dispatch->mutex);
	}
	LIST_REMOVE(load, of_worker);
	if (load->outgoing != NULL)
		upstream_stop(load->outgoing);
	if (load->subrequest != NULL)
		subrequest_stop(load->subrequest);
	free(load);
}

/*
 * A response means that the model is loaded.  Let a short one finish, because
 * Ollama is most likely to leak the slot if it is cut before its last line.
 */
static void
on_head(void *context, const struct http_response_head *head)
{
	struct load *load = context;

	(void)head;
	load->cut_ms = (int64_t)uv_now(&load->worker->loop) + FINISH_MS;
}

static void
discard_part(void *context, const char *bytes, size_t length)
{
	(void)context;
	(void)bytes;
	(void)length;
}

static void
on_done(void *context)
{
	struct load *load = context;

	load->outgoing = NULL;
	free_load(load);
}

static void
on_failed(void *context, bool unreached, const char *why)
{
	(void)unreached;
	(void)why;
	on_done(context);
}

static const struct upstream_events events = {
	.response = { .head = on_head, .part = discard_part },
	.done = on_done,
	.failed = on_failed,
};

/* Returns NULL if the ticket's replica already has a load, or on failure. */
static struct load *
add_load(const struct forward *forward)
{
	const struct ticket *ticket = forward->ticket;
	struct worker *worker = forward->worker;
	struct load *load;

	LIST_FOREACH(load, &worker->loads, of_worker)
		if (model_name_same(load->model, forward->request->model) &&
		    strcmp(load->target.backend, ticket->result.backend) == 0 &&
		    strcmp(load->target.node, ticket->result.node) == 0)
			break;
	if (load != NULL || atomic_load(&worker->stopping) ||
	    (load = calloc(1, sizeof(*load))) == NULL)
		return NULL;
	load->worker = worker;
	load->is_local = ticket->result.is_local;
	memcpy(load->target.node, ticket->result.node,
	    sizeof(ticket->result.node));
	memcpy(load->target.backend, ticket->result.backend,
	    sizeof(ticket->result.backend));
	memcpy(load->model, forward->request->model, sizeof(load->model));
	LIST_INSERT_HEAD(&worker->loads, load, of_worker);
	return load;
}

void
load_take_over(struct forward *forward)
{
	struct load *load;
	int64_t load_ms;

	/* Once a response head has arrived, the model is loaded. */
	if (forward->outgoing == NULL || forward->direct ||
	    forward->rival != NULL || forward->status != 0 ||
	    forward->request->routing.verbatim ||
	    (load = add_load(forward)) == NULL)
		return;
	load_ms = DISPATCH_LOCKED(&forward->worker->router->dispatch,
	    ticket_keep_load(forward->ticket));
	if (load_ms > 0)
		load->until_ms = (int64_t)uv_now(&load->worker->loop) + load_ms;
	if (load_ms == 0 ||
	    !upstream_hand_over(forward->outgoing, &events, load)) {
		free_load(load);
		return;
	}
	load->outgoing = forward->outgoing;
	load->whole = forward->ticket->non_streaming;
	forward->outgoing = NULL;
}

static void
on_loaded(void *context, const struct subrequest_response *response)
{
	struct load *load = context;
	struct dispatch *dispatch = &load->worker->router->dispatch;

	uv_mutex_lock(&dispatch->mutex);
	schedule_load_ended(dispatch->schedule, load->target.node,
	    load->target.backend, load->model, response->status == 200,
	    dispatch_now_ms());
	uv_mutex_unlock(&dispatch->mutex);
	/* Requests wait for the context size, and an idle poll is rare. */
	if (response->status == 200)
		weights_check_request_poll(load->worker, load->target,
		    load->is_local);
	free_load(load);
}

void
load_start(const struct forward *forward)
{
	struct load *load = add_load(forward);
	struct json_writer body = { 0 };
	char name[MODEL_ID_BYTES];

	if (load == NULL)
		return;
	forward_choose_name(name, load->model, forward->ticket->result.id,
	    true);
	json_writer_text(&body, "{\"model\":");
	json_writer_string(&body, name);
	json_writer_text(&body, "}");
	if (!body.failed)
		load->subrequest = subrequest_start(load->worker,
		    &(struct subrequest_options){ .target = load->target,
		    .method = "POST", .body = body.bytes, .length = body.length,
		    .path = forward->request->kind == KIND_EMBED ?
		    "/api/embed" : "/api/generate" },
		    load->worker->config->router.silence_time_ms,
		    &(struct subrequest_events){ .done = on_loaded,
		    .context = load });
	json_writer_free(&body);
	if (load->subrequest == NULL)
		free_load(load);
}

static void
on_props(void *context, const struct subrequest_response *response)
{
	struct load *load = context;
	struct dispatch *dispatch = &load->worker->router->dispatch;
	struct llama_props props;

	if (response->error == 0 && response->status == 200 &&
	    llama_parse_props(response->body, response->body_bytes,
	    &props) == 0) {
		uv_mutex_lock(&dispatch->mutex);
		schedule_set_models_max(dispatch->schedule, load->target.node,
		    load->target.backend, load->model,
		    (uint16_t)MIN(MAX(props.models_max, 0), UINT16_MAX));
		uv_mutex_unlock(&dispatch->mutex);
	}
	free_load(load);
}

void
load_query_limit(const struct forward *forward)
{
	struct load *load = add_load(forward);

	if (load == NULL)
		return;
	load->subrequest = subrequest_start(load->worker,
	    &(struct subrequest_options){ .target = load->target,
	    .method = "GET", .path = "/props" }, QUERY_MS,
	    &(struct subrequest_events){ .done = on_props, .context = load });
	if (load->subrequest == NULL)
		free_load(load);
}

/* Abandon the loads that have timed out, or all loads. */
static void
sweep_loads(struct worker *worker, bool all)
{
	int64_t now_ms = (int64_t)uv_now(&worker->loop);
	struct load *load, *next;
	bool connected;

	for (load = LIST_FIRST(&worker->loads); load != NULL; load = next) {
		next = LIST_NEXT(load, of_worker);
		if (all || (load->whole && now_ms >= load->until_ms) ||
		    (load->cut_ms != 0 && now_ms >= load->cut_ms) ||
		    (load->outgoing != NULL &&
		    upstream_silent_ms(load->outgoing, &connected) >=
		    worker->config->router.silence_time_ms))
			free_load(load);
	}
}

static void
on_tick(struct worker *worker)
{
	struct dispatch *dispatch = &worker->router->dispatch;
	const struct load *load;

	sweep_loads(worker, worker->left);
	LIST_FOREACH(load, &worker->loads, of_worker) {
		uv_mutex_lock(&dispatch->mutex);
		schedule_load_continues(dispatch->schedule, load->target.node,
		    load->target.backend, load->model, dispatch_now_ms());
		uv_mutex_unlock(&dispatch->mutex);
	}
}

static void
on_stop(struct worker *worker)
{
	sweep_loads(worker, true);
}

static bool
has_loads(const struct worker *worker)
{
	return !LIST_EMPTY(&worker->loads);
}

const struct router_module load_keeper_module = {
	.name = "load keeper",
	.worker_tick = on_tick,
	.worker_is_busy = has_loads,
	.worker_stop = on_stop,
};
