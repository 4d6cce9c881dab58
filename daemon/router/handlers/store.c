/*
 * Serves this node's models to the routers of other nodes: the manifest of a
 * model, and its blobs by digest.  They are read from Ollama's model store,
 * whose location Ollama reports.  A model that is still being received is read
 * from its spool as the data arrives.  A llama-server's model file is served
 * as a blob with a generated manifest.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include "backend/manifest_file.h"
#include "backend/manifests.h"
#include "config/backend_kind.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "router/engine/client.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/transfer/opener.h"
#include "router/transfer/spool.h"
#include "router/transfer/state.h"
#include "router/transfer/store_path.h"
#include "router/upstream/subrequest.h"

#define TIMEOUT_MS	30000
/* Polling interval for a spool, which another thread may be writing. */
#define SPOOL_MS	20
#define READ_BYTES	((int64_t)1 << 20)
/* Smaller reads, for concurrent ranges and for smooth rate limiting. */
#define STEP_BYTES	((int64_t)256 << 10)

struct store_reading {
	uv_fs_t		 fs;		/* must be first */
	uv_timer_t	 pause;		/* for rate limiting */
	struct request	*request;	/* NULL if the client left */
	struct worker	*worker;
	struct subrequest *subrequest;	/* query for the path, or NULL */
	char		 model[SCHEDULE_MODEL_BYTES];
	/* The requested blob, or "" for the manifest. */
	char		 digest[STORE_DIGEST_BYTES];
	char		 path[PATH_MAX];
	struct spool	*spool;		/* owns the file, or NULL */
	uv_file		 file;		/* -1 if not open */
	int64_t		 at, end;	/* byte range; end is -1 for all */
	int64_t		 step;		/* bytes per read */
	uint64_t	 free_ms;	/* when more may be sent */
	const char	*type;		/* content type of the response */
	bool		 busy;		/* a read is in progress */
	bool		 gguf;		/* path is a llama-server's file */
	/* Reads the manifest, or opens the blob or the GGUF file. */
	uv_work_t	 lookup;
	struct store_reader store;
	struct manifest_file manifest;
	int		 lookup_result;	/* descriptor, 0 or negative errno */
	char		 bytes[READ_BYTES];
};

static void
free_reading(struct store_reading *reading)
{
	if (reading->spool != NULL)
		spool_release(reading->spool, &reading->worker->loop);
	else if (reading->file != -1)
		close(reading->file);
	manifest_free(&reading->manifest);
	uv_close((uv_handle_t *)&reading->pause, worker_free_data);
}

static void
on_gone(struct request *request)
{
	struct store_reading *reading = request->context;

	reading->request = NULL;
	if (reading->subrequest != NULL)
		subrequest_stop(reading->subrequest);
	if (!reading->busy)
		free_reading(reading);
}

static void
refuse_reading(struct store_reading *reading, int status, const char *why)
{
	struct request *request = reading->request;

	request->gone = NULL;
	response_error(request, status, why);
	free_reading(reading);
}

static void
end_reading(struct store_reading *reading)
{
	reading->request->gone = NULL;
	response_end(reading->request);
	free_reading(reading);
}

static void
refuse_file(struct store_reading *reading, int error)
{
	char why[256];

	if (error == -EACCES || error == -EPERM) {
		str_fmt(why, sizeof(why),
		    "permission denied, see drover-model-stores(7): the "
		    "drover-router user may not read %s",
		    CLIP(reading->path, 160));
		refuse_reading(reading, 403, why);
	} else if (error == -EBADMSG && reading->gguf) {
		refuse_reading(reading, 403,
		    "llama-server's model is not a GGUF file");
	} else if (error == -ENOENT && reading->gguf && reading->file == -1) {
		str_fmt(why, sizeof(why),
		    "the router's machine has no file %s",
		    CLIP(reading->path, 180));
		refuse_reading(reading, 403, why);
	} else
		refuse_reading(reading, error == -ENOENT ? 404 : 500,
		    error == -ENOENT ? "not found" : strerror(-error));
}

static void	read_next(struct store_reading *reading);

static void
on_pause(uv_timer_t *timer)
{
	read_next(timer->data);
}

/* Return the delay in ms that the bandwidth limit requires after a write. */
static uint64_t
pause_ms(const struct store_reading *reading, size_t bytes)
{
	const struct router *router = reading->worker->router;
	const struct config *config = reading->worker->config;
	const struct bandwidth_limits limits = {
		config->transfers.bandwidth_bytes,
		config->router.bandwidth_bytes };
	uint64_t sent = 0;
	size_t i;

	for (i = 0; i < router->worker_count; i++)
		sent += atomic_load_explicit(
		    &router->workers[i].http.counters.sent,
		    memory_order_relaxed);
	return (uint64_t)bandwidth_charge(&router->transfer->bandwidth,
	    &limits, bytes, sent, clock_ns(CLOCK_MONOTONIC) / 1000) / 1000;
}

/* Read more data as soon as the bandwidth limit permits. */
static void
schedule_read(struct store_reading *reading)
{
	uint64_t now_ms = uv_now(&reading->worker->loop);

	if (reading->free_ms > now_ms)
		uv_timer_start(&reading->pause, on_pause,
		    reading->free_ms - now_ms, 0);
	else
		read_next(reading);
}

static void
on_read(uv_fs_t *fs)
{
	struct store_reading *reading = (struct store_reading *)fs;
	struct request *request = reading->request;
	ssize_t count = fs->result;

	uv_fs_req_cleanup(fs);
	reading->busy = false;
	if (request == NULL) {
		free_reading(reading);
		return;
	}
	if (count <= 0) {
		/* The file has shrunk.  The peer notices the missing bytes. */
		end_reading(reading);
		return;
	}
	reading->at += count;
	reading->free_ms = uv_now(&reading->worker->loop) +
	    pause_ms(reading, (size_t)count);
	if (response_write(request, reading->bytes, (size_t)count) == 0)
		schedule_read(reading);
}

static void
read_next(struct store_reading *reading)
{
	int64_t left = reading->end - reading->at;
	int64_t ready = reading->spool == NULL ? left :
	    spool_ready(reading->spool, reading->at);
	uv_buf_t buffer;

	/* If the spool failed, the peer notices the missing bytes. */
	if (left == 0 || ready < 0) {
		end_reading(reading);
		return;
	}
	if (ready == 0) {
		uv_timer_start(&reading->pause, on_pause, SPOOL_MS, 0);
		return;
	}
	left = MIN(left, ready);
	buffer = uv_buf_init(reading->bytes,
	    (unsigned int)MIN(left, reading->step));
	reading->busy = true;
	(void)uv_fs_read(&reading->worker->loop, &reading->fs, reading->file,
	    &buffer, 1, reading->at, on_read);
}

static void
on_drained(struct request *request)
{
	struct store_reading *reading = request->context;

	if (!reading->busy && !uv_is_active((uv_handle_t *)&reading->pause))
		schedule_read(reading);
}

/* Start sending an object of the given offset and size within the file. */
static void
begin_file(struct store_reading *reading, int64_t place, int64_t size)
{
	const struct config *config = reading->worker->config;

	if (reading->end == -1)
		reading->end = size;
	if (reading->at > reading->end || reading->end > size) {
		refuse_reading(reading, 416,
		    "the range is beyond the end of the file");
		return;
	}
	reading->step = reading->end - reading->at == size &&
	    config->transfers.bandwidth_bytes == 0 &&
	    config->router.bandwidth_bytes == 0 ? READ_BYTES : STEP_BYTES;
	reading->at += place;
	reading->end += place;
	if (response_begin(reading->request, 200, reading->type,
	    on_drained) == 0)
		read_next(reading);
}

static void
send_manifest(struct store_reading *reading, const char *digest, int64_t size)
{
	struct request *request = reading->request;
	char *manifest = malloc(GGUF_MANIFEST_BYTES);

	if (manifest == NULL) {
		refuse_reading(reading, 503, "out of memory");
		return;
	}
	request->gone = NULL;
	response_send(request, 200, reading->type, manifest,
	    gguf_manifest(manifest, digest, size));
	free_reading(reading);
}

/*
 * While the digest is being computed, tell the peer to retry, as if all slots
 * were busy.
 */
static void
begin_gguf(struct store_reading *reading, int64_t size)
{
	char digest[STORE_DIGEST_BYTES];
	int error = digests_find(&reading->worker->router->transfer->digests,
	    &reading->worker->loop, reading->file, digest);

	if (error == -EAGAIN)
		refuse_reading(reading, UPLOAD_SLOTS_FULL,
		    "the file's digest is still being computed");
	else if (error != 0)
		refuse_file(reading, error);
	else if (reading->digest[0] == '\0')
		send_manifest(reading, digest, size);
	else if (strcmp(reading->digest, digest) != 0)
		refuse_file(reading, -ENOENT);
	else
		begin_file(reading, 0, size);
}

/* Continue with a descriptor or a negative errno. */
static void
begin_opened(struct store_reading *reading, int result)
{
	struct stat status;

	reading->busy = false;
	if (result >= 0)
		reading->file = result;
	if (reading->request == NULL) {
		free_reading(reading);
		return;
	}
	if (result >= 0 && (fstat(result, &status) != 0 ||
	    !S_ISREG(status.st_mode)))
		result = -ENOENT;
	if (result < 0)
		refuse_file(reading, result);
	else if (reading->gguf)
		begin_gguf(reading, status.st_size);
	else
		begin_file(reading, 0, status.st_size);
}

/* The opener comes first, because Landlock makes every store look closed. */
static int
read_store(struct store_reading *reading)
{
	struct store_readers *readers =
	    &reading->worker->router->transfer->store_readers;
	bool is_blob = reading->digest[0] != '\0';
	char name[BLOB_NAME_BYTES];
	int result;

	if (is_blob && (!store_is_digest(reading->digest) ||
	    !manifest_blob_name(name, reading->digest)))
		return -ENOENT;
	result = is_blob ? opener_open_blob(reading->path, reading->digest) :
	    opener_read_manifest(reading->path, reading->model,
	    &reading->manifest);
	if (result != -EACCES)
		return result;
	store_readers_acquire(readers, &reading->store);
	result = is_blob ? store_reader_open(&reading->store, name) :
	    store_reader_manifest(&reading->store, reading->model,
	    &reading->manifest);
	store_readers_release(readers, &reading->store);
	return result;
}

/* This runs in the thread pool. */
static void
look_up_file(uv_work_t *work)
{
	struct store_reading *reading = work->data;

	reading->lookup_result = reading->gguf ?
	    opener_open_gguf(reading->path) : read_store(reading);
}

static void
on_file_found(uv_work_t *work, int status)
{
	struct store_reading *reading = work->data;
	struct request *request = reading->request;
	int error = status != 0 ? status : reading->lookup_result;

	if (error == -EINVAL)
		error = -ENOENT;
	if (reading->gguf || reading->digest[0] != '\0') {
		begin_opened(reading, error);
		return;
	}
	reading->busy = false;
	if (request != NULL && error != 0) {
		refuse_file(reading, error);
		return;
	}
	if (request != NULL) {
		request->gone = NULL;
		response_send(request, 200, reading->type,
		    reading->manifest.bytes, reading->manifest.length);
		reading->manifest.bytes = NULL;
	}
	free_reading(reading);
}

static void
start_lookup(struct store_reading *reading)
{
	reading->busy = true;
	reading->lookup.data = reading;
	(void)uv_queue_work(&reading->worker->loop, &reading->lookup,
	    look_up_file, on_file_found);
}

/* Serve the requested blob or manifest from one of Ollama's stores. */
static void
open_in_store(struct store_reading *reading, const char *store)
{
	str_set(reading->path, sizeof(reading->path), store);
	store_reader_init(&reading->store,
	    reading->worker->router->options.runtime_directory,
	    request_header(reading->request, "drover-backend"), store);
	start_lookup(reading);
}

static struct backend_ref
own_backend(const struct store_reading *reading)
{
	struct backend_ref target;

	str_set(target.node, sizeof(target.node),
	    reading->worker->router->node);
	str_set(target.backend, sizeof(target.backend),
	    request_header(reading->request, "drover-backend"));
	return target;
}

/* Query the backend, with GET if the body is NULL. */
static void
query_backend(struct store_reading *reading, const char *path, json_t *body,
    void (*done)(void *, const struct subrequest_response *))
{
	const struct subrequest_events events = { .done = done,
	    .context = reading };
	const struct subrequest_options query = {
	    .target = own_backend(reading),
		.method = body == NULL ? "GET" : "POST", .path = path };

	reading->subrequest = subrequest_json(reading->worker, query, body,
	    TIMEOUT_MS, &events);
	if (reading->subrequest == NULL)
		refuse_reading(reading, 503, "out of memory");
}

static void
on_gguf_location(void *context, const struct subrequest_response *response)
{
	struct store_reading *reading = context;
	const char *why;
	bool several;

	reading->subrequest = NULL;
	if (response->error != 0 || response->status == 503) {
		refuse_reading(reading, 503, "llama-server is not responding");
		return;
	}
	why = gguf_path(reading->path, response->body, response->body_bytes,
	    reading->model, &several);
	if (several && !reading->gguf) {
		reading->gguf = true;
		query_backend(reading, "/v1/models", NULL, on_gguf_location);
	} else if (why == NULL) {
		reading->gguf = true;
		start_lookup(reading);
	} else
		refuse_reading(reading, 403, why);
}

/* Find the path of Ollama's model store in its response to /api/show. */
static void
on_shown(void *context, const struct subrequest_response *response)
{
	struct store_reading *reading = context;
	json_t *shown = response->error != 0 || response->status != 200 ? NULL :
	    json_loadb(response->body, response->body_bytes, 0, NULL);
	char store[MANIFEST_STORE_BYTES];
	bool found = manifests_parse_store(json_get_string(shown, "modelfile"),
	    store);

	json_decref(shown);
	reading->subrequest = NULL;
	if (!found) {
		refuse_reading(reading, response->error != 0 ? 503 : 404,
		    "Ollama cannot open the model; its files may be damaged");
		return;
	}
	/* A container's store has another path on the host. */
	(void)manifests_find_store(
	    reading->worker->router->options.runtime_directory,
	    own_backend(reading).backend, store);
	open_in_store(reading, store);
}

static bool
parse_number(const char *query, const char *name, int64_t *number)
{
	char text[24], *end;
	int error = http_query(query, name, text, sizeof(text));

	if (error == -ENOENT)
		return true;
	errno = 0;
	*number = error != 0 ? -1 : strtoll(text, &end, 10);
	return error == 0 && *number >= 0 && *end == '\0' && errno == 0;
}

/* Avoid /api/show for each range, because it parses the model's metadata. */
static void
query_location(struct store_reading *reading)
{
	const struct router *router = reading->worker->router;
	const struct backend_ref target = own_backend(reading);
	const struct backend_traits *traits = backend_traits(
	    shared_state_server(router->shared, &target));
	char store[MANIFEST_STORE_BYTES];

	if (traits->names_files)
		query_backend(reading, "/props", NULL, on_gguf_location);
	else if (traits->manages_models && reading->digest[0] != '\0' &&
	    manifests_find_store(router->options.runtime_directory,
	    target.backend, store))
		open_in_store(reading, store);
	else
		query_backend(reading, "/api/show", json_pack("{s:s}", "model",
		    reading->model), on_shown);
}

/*
 * Acquire or renew the peer's upload slot. A peer gets the slot with the
 * manifest, and keeps it while it requests blobs.
 */
static bool
acquire_slot(struct store_reading *reading)
{
	const struct client *client = reading->request->client;
	unsigned int receivers;
	char full[8] = "";

	(void)http_query(reading->request->head.query, "full", full,
	    sizeof(full));
	receivers = upload_slots_acquire(
	    &reading->worker->router->transfer->upload_slots,
	    client->node->node, reading->model, reading->digest[0] != '\0' ||
	    strcmp(full, "yes") == 0, dispatch_now_ms());
	reading->type = receivers == 1 ? UPLOAD_SOLE_TYPE :
	    "application/octet-stream";
	return receivers > 0;
}

static struct spool *
find_spool(const struct request *request, const char *model)
{
	return spool_find(&request->worker->router->transfer->spools,
	    request_header(request, "drover-backend"), model);
}

/*
 * Serve a blob from a spool. Returns false if the peer can read it from none.
 */
static bool
begin_spool(struct store_reading *reading)
{
	const struct client *client = reading->request->client;
	struct spool *spool = find_spool(reading->request, reading->model);
	int64_t place, size;

	if (spool == NULL)
		return false;
	place = spool_blob(spool, reading->digest, &size);
	if (place == -1 || !spool_is_followed(spool, client->node->node)) {
		spool_release(spool, &reading->worker->loop);
		return false;
	}
	reading->spool = spool;
	reading->file = spool_file(spool);
	begin_file(reading, place, size);
	return true;
}

/*
 * Serve a manifest, or a blob if the path has a digest.  ?from=0&to=9 selects
 * a range.
 */
void
handle_store(struct request *request)
{
	struct store_reading *reading = malloc(sizeof(*reading));
	size_t length;
	const char *digest = endpoint_part(request, 0, &length);

	if (reading == NULL) {
		response_error(request, 503, "out of memory");
		return;
	}
	memset(reading, 0, offsetof(struct store_reading, bytes));
	reading->request = request;
	reading->worker = request->worker;
	reading->file = -1;
	reading->end = -1;
	uv_timer_init(&request->worker->loop, &reading->pause);
	reading->pause.data = reading;
	request->context = reading;
	request->gone = on_gone;
	if (str_build(reading->digest, sizeof(reading->digest), "%.*s",
	    (int)length, digest) != 0 || strlen(request_header(request,
	    "drover-backend")) >= SCHEDULE_NAME_BYTES)
		refuse_reading(reading, 404, "not found");
	else if (http_query(request->head.query, "model", reading->model,
	    sizeof(reading->model)) != 0 ||
	    !parse_number(request->head.query, "from", &reading->at) ||
	    !parse_number(request->head.query, "to", &reading->end))
		refuse_reading(reading, 400, "missing model or invalid range");
	else if (!acquire_slot(reading))
		refuse_reading(reading, UPLOAD_SLOTS_FULL,
		    "all upload slots for the model are busy");
	else if (!begin_spool(reading))
		query_location(reading);
}

/*
 * Serve the manifest of a model that is still being received, and grant an
 * upload slot.
 */
void
handle_coming(struct request *request)
{
	const char *node = request->client->node->node, *manifest;
	char model[SCHEDULE_MODEL_BYTES], *copy;
	struct spool *spool = NULL;
	size_t length;

	if (http_query(request->head.query, "model", model, sizeof(model)) == 0)
		spool = find_spool(request, model);
	if (spool == NULL) {
		response_error(request, 404, "not found");
		return;
	}
	manifest = spool_manifest(spool, &length);
	if (upload_slots_acquire(
	    &request->worker->router->transfer->upload_slots, node, model,
	    false, dispatch_now_ms()) > 0 && spool_follow(spool, node) &&
	    (copy = malloc(length + 1)) != NULL)
		response_send(request, 200, "application/octet-stream",
		    memcpy(copy, manifest, length), length);
	else
		response_error(request, UPLOAD_SLOTS_FULL,
		    "all upload slots for the model are busy");
	spool_release(spool, &request->worker->loop);
}
