/*
 * Pulling models from a registry, and creating models from others.
 *
 * A pull is a row of the transfer table on the destination node, whose router
 * runs it no matter which router received the request.  As with Ollama, a
 * client that streams the progress cancels the pull by disconnecting.  A
 * client that only waits for the result, or that used POST
 * /api/v1/models/NAME/download, may disconnect.  The latter kind of pull also
 * survives a router restart; see transfer/background_pull.c.
 */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "lib/clock.h"
#include "lib/json_scan.h"
#include "lib/str.h"
#include "lib/util.h"
#include "protocol/json_index.h"
#include "protocol/json_output.h"
#include "router/cache/store.h"
#include "router/engine/response.h"
#include "router/engine/router.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/proxy/forward_phases.h"
#include "router/transfer/pull.h"
#include "router/transfer/state.h"
#include "router/transfer/store_path.h"
#include "router/upstream/subrequest.h"
#include "rules/line.h"
#include "rules/reply.h"

/* Hundreds of GiB may have to cross a slow link. */
#define TIMEOUT_MS	(UINT64_C(30) * 86400 * 1000)
/* The timeout of a check for blobs, and how many of them it samples. */
#define PROBE_MS	5000
#define PROBES_MAX	32

struct pull {
	uv_async_t			 cancel;	/* must be first */
	struct worker			*worker;
	/* NULL if no client is waiting. */
	struct request			*request;
	struct subrequest		*subrequest;	/* NULL once finished */
	/* Used instead of the subrequest, or NULL. */
	struct model_fetch		*fetch;
	struct catalog_wait		*catalog_wait;
	/* The record of a background pull, or NULL. */
	struct download			*download;
	struct progress			 progress;
	struct drover_transfer_row	 row;
	struct backend_ref		 target;
	int				 status;	/* from the backend */
	/* This router publishes the row. */
	bool				 transfer;
	/* Continues without a client. */
	bool				 outlives_client;
	bool				 streams; /* progress is streamed */
	bool				 started;
	bool				 finished;	/* the row is final */
};

/* Free the pull.  The client has received its response or has left. */
static void
free_pull(struct pull *pull)
{
	if (pull->subrequest != NULL)
		subrequest_stop(pull->subrequest);
	if (pull->fetch != NULL)
		pull_stop(pull->fetch);
	if (pull->catalog_wait != NULL)
		catalog_wait_stop(pull->catalog_wait);
	uv_close((uv_handle_t *)&pull->cancel, worker_free_handle);
}

static void
end_row(struct pull *pull, enum drover_transfer_state state,
    const char *message)
{
	/* When droverd stops, its Ollama may exit before the router does. */
	download_end(pull->download, state != DROVER_TRANSFER_STATE_FAILED ||
	    !atomic_load(&pull->worker->router->leaving));
	pull->download = NULL;
	if (!pull->transfer || pull->finished)
		return;
	pull->finished = true;
	str_clip(pull->row.message, sizeof(pull->row.message), message);
	transfers_end(&pull->worker->router->transfer->transfers,
	    &pull->row, state, clock_ns(CLOCK_REALTIME));
}

/* Send a progress line. Lines are small and rare, so ignore backpressure. */
static void
send_progress(struct pull *pull, const char *line, size_t length)
{
	if (pull->request == NULL || !pull->streams)
		return;
	if (!pull->started)
		(void)response_begin(pull->request, 200,
		    "application/x-ndjson", NULL);
	pull->started = true;
	(void)response_write(pull->request, line, length);
}

/* Fail a pull.  "reported" means that the client already has the error line. */
static void
fail_pull(struct pull *pull, int status, const char *why, bool reported)
{
	struct request *request = pull->request;
	char *line = NULL;

	end_row(pull, status == 0 ? DROVER_TRANSFER_STATE_CANCELLED :
	    DROVER_TRANSFER_STATE_FAILED, why);
	if (request != NULL) {
		request->gone = NULL;
		if (pull->started && !reported)
			line = json_output_text(json_pack("{s:s}", "error",
			    why));
		if (line != NULL) {
			send_progress(pull, line, strlen(line));
			send_progress(pull, "\n", 1);
		}
		free(line);
		if (pull->started) {
			response_record_failure(request, why);
			response_end(request);
		} else
			response_error(request, status == 0 ? 500 : status,
			    why);
	}
	free_pull(pull);
}

/* Report success once the model is visible in the catalog. */
static void
on_seen(void *context)
{
	static const char success[] = "{\"status\":\"success\"}\n";
	struct pull *pull = context;
	struct request *request = pull->request;

	pull->catalog_wait = NULL;
	if (request != NULL) {
		request->gone = NULL;
		send_progress(pull, success, sizeof(success) - 1);
		if (pull->started)
			response_end(request);
		else
			response_send(request, 200, "application/json",
			    strdup(success), sizeof(success) - 2);
	}
	free_pull(pull);
}

static void
handle_line(struct pull *pull)
{
	const struct progress *progress = &pull->progress;
	double size, done;

	/* The success line is held back until the model is available. */
	if (pull->status == 200 && !progress->success)
		send_progress(pull, progress->line, progress->line_bytes);
	if (!pull->transfer)
		return;
	str_clip(pull->row.message, sizeof(pull->row.message),
	    progress->message);
	if (progress_bytes(progress, &size, &done)) {
		pull->row.size = size;
		pull->row.done = done;
	}
	transfers_show(&pull->worker->router->transfer->transfers, &pull->row);
}

static void
on_head(void *context, int status, const char *type)
{
	struct pull *pull = context;

	(void)type;
	pull->status = status;
}

static void
on_part(void *context, const char *bytes, size_t length)
{
	struct pull *pull = context;

	while (progress_line(&pull->progress, &bytes, &length))
		handle_line(pull);
}

static void
publish_result(const struct pull *pull, enum pull_error error)
{
	if (pull->transfer)
		shared_state_end_pull(pull->worker->router->shared,
		    pull->target.backend, pull->row.model, error);
}

/* End a pull with the error that its backend has reported. */
static void
fail_with_backend_error(struct pull *pull)
{
	const char *error = pull->progress.error;

	publish_result(pull, pull_error_match(error));
	/* The client has not seen the lines of an error response. */
	fail_pull(pull, pull->status == 200 ? 500 : pull->status, error,
	    pull->started && pull->status == 200);
}

static void
fail_with_lost_backend(struct pull *pull)
{
	fail_pull(pull, 502, pull->status == 0 ?
	    "the backend is not responding" :
	    "the backend aborted the transfer", false);
}

/* The backend has stored the model, even if its connection has then failed. */
static void
finish_pull(struct pull *pull, int error)
{
	publish_result(pull, PULL_ERROR_NONE);
	if (error != 0) {
		fail_with_lost_backend(pull);
		return;
	}
	end_row(pull, DROVER_TRANSFER_STATE_DONE, "success");
	generations_renew(pull->worker->router->generations, pull->row.model);
	pull->catalog_wait = catalog_wait_start(pull->worker, pull->row.model,
	    true, &pull->target, 1, on_seen, pull);
	if (pull->catalog_wait == NULL)
		on_seen(pull);
}

static void
on_done(void *context, const struct subrequest_response *response)
{
	struct pull *pull = context;
	const struct progress *progress = &pull->progress;

	pull->subrequest = NULL;
	pull->fetch = NULL;
	if (progress_finish(&pull->progress))
		handle_line(pull);
	if (progress->failed)
		fail_with_backend_error(pull);
	else if (progress->success)
		finish_pull(pull, response->error);
	else
		fail_with_lost_backend(pull);
}

static void
on_gone(struct request *request)
{
	struct pull *pull = request->context;

	pull->request = NULL;
	/* Ollama's command line leaves as soon as it has read an error. */
	if (pull->progress.failed && pull->started) {
		response_record_failure(request, pull->progress.error);
		fail_with_backend_error(pull);
	} else if (pull->streams || !pull->outlives_client)
		fail_pull(pull, 0, "the client disconnected", false);
}

static void
on_cancel(uv_async_t *async)
{
	struct pull *pull = (struct pull *)async;

	if (!pull->finished)
		fail_pull(pull, 0, "the transfer was cancelled", false);
}

static void
wake_pull(void *context)
{
	(void)uv_async_send(context);
}

/* Return the request body with streaming enabled, or NULL on failure. */
static char *
streamed_body(const struct request *request, bool *streams)
{
	json_t *body = request->body.bytes == 0 ? json_object() :
	    json_loadb(request->body.data, request->body.bytes, 0, NULL);

	if (body == NULL)
		return NULL;
	*streams = !json_is_false(json_object_get(body, "stream"));
	json_object_set_new(body, "stream", json_true());
	json_object_set_new(body, "model", json_string(request->model));
	return json_output_text(body);
}

static struct pull *
create_pull(struct worker *worker, const struct backend_ref *target,
    const char *id, const char *model)
{
	struct pull *pull = calloc(1, sizeof(*pull));

	if (pull == NULL)
		return NULL;
	pull->worker = worker;
	pull->target = *target;
	subrequest_get_key(worker, target, pull->progress.key);
	pull->row.size = NAN;
	str_set(pull->row.id, sizeof(pull->row.id), id);
	str_set(pull->row.node, sizeof(pull->row.node), target->node);
	str_set(pull->row.backend, sizeof(pull->row.backend), target->backend);
	model_name_shorten(pull->row.model, model);
	uv_async_init(&pull->worker->loop, &pull->cancel, on_cancel);
	return pull;
}

/*
 * Start the pull, or free it and return false.  A pull to another node is run
 * and published by that node's router.
 */
static bool
start_pull(struct pull *pull, const struct subrequest_options *query,
    const char *model)
{
	struct worker *worker = pull->worker;
	const struct subrequest_events events = { .done = on_done,
	    .head = on_head,
		.part = on_part, .context = pull };

	pull->outlives_client = strcmp(query->path, "/api/pull") == 0;
	if (!pull->outlives_client ||
	    strcmp(pull->target.node, worker->router->node) != 0)
		pull->subrequest = subrequest_start(worker, query, TIMEOUT_MS,
		    &events);
	else if (transfers_begin(&worker->router->transfer->transfers,
	    &pull->row, wake_pull, &pull->cancel,
	    clock_ns(CLOCK_REALTIME)) == 0) {
		pull->transfer = true;
		pull->fetch = pull_start(worker, query, model, TIMEOUT_MS,
		    &events);
	}
	if (pull->subrequest != NULL || pull->fetch != NULL)
		return true;
	end_row(pull, DROVER_TRANSFER_STATE_FAILED, "out of memory");
	free_pull(pull);
	return false;
}

/*
 * Start a pull, without attaching the request to it. Returns NULL if the
 * request was rejected.
 */
static struct pull *
begin_pull(struct request *request, const struct backend_ref *target,
    const char *path, bool downloads)
{
	bool streams = false;
	char *body = streamed_body(request, &streams);
	const struct subrequest_options query = { .target = *target,
		.method = "POST", .path = path, .request = request,
		.body = body, .length = body == NULL ? 0 : strlen(body) };
	struct pull *pull = body == NULL ? NULL :
	    create_pull(request->worker, target,
	    request->id, request->model);

	if (pull == NULL || !start_pull(pull, &query, request->model)) {
		response_error(request, body == NULL ? 400 : 503,
		    body == NULL ? "the request is not a JSON object" :
		    "too many model transfers are in progress");
		pull = NULL;
	} else if (downloads)
		pull->download = download_begin(pull->worker,
		    &(struct download_order){ pull->row.id, target->backend,
		    request->model, body });
	else
		pull->streams = streams;
	free(body);
	return pull;
}

static void
resume_pull(struct worker *worker, struct download *download,
    const struct download_order *order)
{
	struct subrequest_options query = { .method = "POST",
	    .path = "/api/pull",
		.body = order->body, .length = strlen(order->body) };
	struct backend_ref *target = &query.target;
	struct pull *pull;

	str_set(target->node, SCHEDULE_NAME_BYTES, worker->router->node);
	str_set(target->backend, SCHEDULE_NAME_BYTES, order->backend);
	pull = create_pull(worker, target, order->id, order->model);
	if (pull != NULL && start_pull(pull, &query, order->model))
		pull->download = download;
	else
		download_end(download, false);
}

static void
begin_watched(struct request *request, const struct backend_ref *target)
{
	struct pull *pull = begin_pull(request, target, request->head.path,
	    false);

	if (pull == NULL)
		return;
	pull->request = request;
	request->context = pull;
	request->gone = on_gone;
}

/*
 * Select the destination.  If there is none, reject the request and return
 * false.
 */
static bool
find_target(struct request *request, const char *from,
    struct backend_ref *target)
{
	const struct catalog_backend *backend;
	struct catalog catalog = { 0 };
	bool found;

	handle_catalog(request, &catalog);
	found = handle_named(request, &catalog, &backend);
	if (found && backend == NULL) {
		backend = from == NULL ?
		    catalog_pull_target(&catalog, request->model) :
		    catalog_create_target(&catalog, from);
		if (backend == NULL)
			handle_no_ollama(request);
	}
	found = found && backend != NULL &&
	    handle_manages(request, backend->target.node);
	if (found)
		*target = backend->target;
	catalog_free(&catalog);
	return found;
}

static void
pull_model(struct request *request)
{
	struct backend_ref target;

	if (find_target(request, NULL, &target))
		begin_watched(request, &target);
}

void
handle_pull(struct request *request)
{
	if (handle_accepts_model(request))
		same_weights_require(request, "", pull_model);
}

/*
 * Parse "from".  Rejects the request and returns false if the backend could
 * read a different base model than the router does.  A modelfile, which Ollama
 * accepted before 0.5.5, can name any model.
 */
static bool
parse_from(struct request *request, char from[SCHEDULE_MODEL_BYTES])
{
	static const char *const names[] = { "from", "modelfile" };
	struct json_part values[2];
	int error = json_members(request_body(request), names, values, 2, NULL);

	from[0] = '\0';
	if (error == 0 && !json_part_none(values[1])) {
		response_error(request, 400, "modelfile is not supported; "
		    "use from, template, system and related fields");
		return false;
	}
	if (error != -EEXIST && (error != 0 || json_part_none(values[0]) ||
	    json_part_text(values[0], from, SCHEDULE_MODEL_BYTES) >= 0))
		return true;
	response_error(request, 400,
	    "invalid from: expected a single model name");
	return false;
}

/*
 * Append the path of each blob in a member of the body to an array.  Returns
 * false if a digest is not in the usual form; Ollama accepts others too.
 */
static bool
add_blob_paths(json_t *paths, const struct request *request, const char *member)
{
	const struct json_part part = json_part_get(request_body(request),
	    member);
	json_t *blobs = json_loadb(part.at, part.length, 0, NULL), *digest;
	const char *name;
	bool complete = true;

	json_object_foreach(blobs, name, digest)
		if (json_is_string(digest) &&
		    store_is_digest(json_string_value(digest)))
			json_array_append_new(paths, json_sprintf(
			    "/api/blobs/%s", json_string_value(digest)));
		else
			complete = false;
	json_decref(blobs);
	return complete;
}

/* Create the model on the backend that receives uploads. */
static void
create_from_uploads(struct request *request)
{
	struct backend_ref target;

	if (find_target(request, "", &target))
		begin_watched(request, &target);
}

static void
on_probed(void *context, const struct fanout_response *responses, size_t count)
{
	struct request *request = context;

	request->gone = NULL;
	for (size_t i = 0; i < count; i++)
		if (responses[i].error != 0 || responses[i].status != 200) {
			create_from_uploads(request);
			return;
		}
	begin_watched(request, &responses[0].target);
}

static void
stop_probes(struct request *request)
{
	fanout_stop(request->context);
}

/* Check whether the backend has the blobs, and then create the model. */
static void
probe_blobs(struct request *request, const struct backend_ref *target,
    const json_t *paths)
{
	struct subrequest_options queries[PROBES_MAX];
	size_t count = MIN(json_array_size(paths), PROBES_MAX);

	for (size_t i = 0; i < count; i++)
		queries[i] = (struct subrequest_options){ .target = *target,
			.method = "HEAD", .request = request,
			.path = json_string_value(json_array_get(paths, i)) };
	request->context = fanout_start(request->worker, queries, count,
	    PROBE_MS, on_probed, request);
	if (request->context == NULL)
		create_from_uploads(request);
	else
		request->gone = stop_probes;
}

/*
 * Look for a base model that is not listed yet, since any other backend would
 * request it from the registry.  Returns true if the handler will run again.
 */
static bool
look_up_base(struct request *request)
{
	if (request->routing.searched || model_name_is_cloud(request->model) ||
	    shared_state_lists_model(request->worker->router->shared,
	    request->model))
		return false;
	request->routing.searched = true;
	return model_lookup_start(request, handle_create, handle_create);
}

/*
 * A model is created on the backend that has its base model, unless that lacks
 * one of its blobs.  Ollama can pull a public base model, but not a blob.
 */
static void
create_model(struct request *request)
{
	char from[SCHEDULE_MODEL_BYTES];
	struct backend_ref target;
	json_t *paths;

	if (!parse_from(request, from) || !find_target(request, from, &target))
		return;
	paths = json_array();
	if (!add_blob_paths(paths, request, "files") ||
	    !add_blob_paths(paths, request, "adapters"))
		create_from_uploads(request);
	else if (json_array_size(paths) == 0 || from[0] == '\0' ||
	    request_header(request, "drover-backend")[0] != '\0')
		begin_watched(request, &target);
	else
		probe_blobs(request, &target, paths);
	json_decref(paths);
}

void
handle_create(struct request *request)
{
	char from[SCHEDULE_MODEL_BYTES];

	if (parse_from(request, from) && (from[0] == '\0' ||
	    (handle_allowed(request, from) && !look_up_base(request))) &&
	    handle_accepts_model(request))
		same_weights_require(request, from, create_model);
}

/* Send a management API reply, consuming the detail, which may be NULL. */
static void
reply(struct request *request, enum reply number, json_t *detail)
{
	const struct reply_row *row = reply_find(number);
	json_t *body = json_pack("{s:{s:i, s:s, s:s}}", "reply", "number",
	    row->number, "name", row->name, "text", row->text);
	char *text = NULL;

	if (body != NULL && (detail == NULL ||
	    json_object_update(body, detail) == 0))
		text = json_dumps(body, JSON_COMPACT);
	json_decref(detail);
	json_decref(body);
	if (text == NULL)
		response_error(request, 503, "out of memory");
	else
		response_send(request, row->http, "application/json", text,
		    strlen(text));
}

/*
 * Reject the request and return false if the body would still name another
 * model after streamed_body().  Ollama ignores the case of a member's name.
 */
static bool
check_download_body(struct request *request)
{
	static const char *const names[] = { "model" };
	struct json_part model;

	if (request->body.bytes == 0 ||
	    json_members(request_body(request), names, &model, 1, NULL) == 0)
		return true;
	response_error(request, 400, "invalid request body: expected a JSON "
	    "object that has the member model at most once");
	return false;
}

static void
download_model(struct request *request)
{
	struct backend_ref target;
	struct pull *pull;

	if (!find_target(request, NULL, &target))
		return;
	if (strcmp(target.node, request->worker->router->node) != 0) {
		forward_direct(request, &target);
		return;
	}
	pull = begin_pull(request, &target, "/api/pull", true);
	if (pull == NULL)
		return;
	reply(request, REPLY_ACCEPTED, json_pack("{s:s, s:s, s:s}",
	    "transfer", pull->row.id, "node", pull->row.node, "backend",
	    pull->row.backend));
}

/* POST /api/v1/models/NAME/download: start a pull in the background. */
void
handle_download(struct request *request)
{
	char model[SCHEDULE_MODEL_BYTES];
	size_t length;
	const char *name = endpoint_part(request, 0, &length);

	if (length == 0 || length >= sizeof(model) ||
	    !line_is_valid(name, length)) {
		response_error(request, 400, "invalid model name");
		return;
	}
	str_setf(model, sizeof(model), "%.*s", (int)length, name);
	if (handle_allowed(request, model) && check_download_body(request))
		same_weights_require(request, "", download_model);
}

/* Find a transfer that this router runs.  Returns false if there is none. */
static bool
find_row(struct transfers *transfers, const char *id,
    struct drover_transfer_row *row)
{
	int64_t now_ns = clock_ns(CLOCK_REALTIME);
	size_t i;

	for (i = 0; transfers_row(transfers, i, row, now_ns); i++)
		if (strcmp(row->id, id) == 0)
			return true;
	return false;
}

/* Find the backend and model of a transfer that another router runs. */
static bool
find_transfer(const struct request *request, const char *id,
    struct backend_ref *target, char name[SCHEDULE_MODEL_BYTES])
{
	const struct catalog_model *model;
	struct catalog catalog = { 0 };
	bool found = false;
	size_t i;

	(void)shared_state_catalog(request->worker->router->shared, &catalog);
	for (i = 0; !found && i < catalog.model_count; i++) {
		model = &catalog.models[i];
		found = strcmp(model->transfer, id) == 0;
		if (!found)
			continue;
		*target = catalog.backends[model->backend].target;
		memcpy(name, model->name, sizeof(model->name));
	}
	catalog_free(&catalog);
	return found &&
	    (!request->caller.peer || request->caller.counted) &&
	    strcmp(target->node, request->worker->router->node) != 0;
}

/* POST /api/v1/transfers/ID/cancel, which any node accepts. */
void
handle_cancel(struct request *request)
{
	struct transfers *transfers =
	    &request->worker->router->transfer->transfers;
	char id[REQUEST_ID_BYTES], model[SCHEDULE_MODEL_BYTES];
	struct drover_transfer_row row;
	struct backend_ref target;
	size_t length;
	const char *name = endpoint_part(request, 0, &length);
	int error;

	if (str_build(id, sizeof(id), "%.*s", (int)length, name) != 0)
		reply(request, REPLY_NO_TRANSFER, NULL);
	else if (find_row(transfers, id, &row)) {
		if (!handle_allowed(request, row.model))
			return;
		error = transfers_cancel(transfers, id);
		reply(request, error == 0 ? REPLY_OK : error == -ENOENT ?
		    REPLY_NO_TRANSFER : REPLY_UNCHANGED, NULL);
	} else if (id[0] != '\0' &&
	    find_transfer(request, id, &target, model)) {
		if (handle_allowed(request, model) &&
		    handle_manages(request, target.node))
			forward_direct(request, &target);
	} else
		reply(request, REPLY_NO_TRANSFER, NULL);
}

static void
on_tick(struct worker *worker)
{
	downloads_sweep(worker, resume_pull);
}

const struct router_module pull_module = {
	.name = "background pull",
	.worker_tick = on_tick,
	.worker_is_busy = downloads_are_pending,
};
