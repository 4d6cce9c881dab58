#include "router/transfer/sources.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "backend/backend_llama.h"
#include "backend/backend_ollama.h"
#include "http/httpd.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "router/catalog/catalog.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/transfer/pull.h"
#include "router/transfer/spool.h"
#include "router/transfer/state.h"
#include "router/transfer/store_path.h"
#include "router/upstream/subrequest.h"

#define BACKLOG		64
#define HEAD_BYTES_MAX	((size_t)8 << 10)
#define HEAD_BUFFER_BYTES 1024
#define MANIFEST_TYPE	"application/vnd.docker.distribution.manifest.v2+json"
/* Idle timeout. Ollama reconnects if we close an idle connection. */
#define IDLE_MS		90000
#define HEAD_MS		10000
/* An upload is written in batches, so that Ollama wakes up less often. */
#define BATCH_BYTES	((size_t)64 << 10)
/* Send timeout; long, as Ollama reads nothing while it verifies a blob. */
#define SEND_TIMEOUT_MS	600000

/* A connection from Ollama, or an upload to it. */
struct blob_connection {
	struct httpd_connection	 http;		/* must be first */
	struct registry		*registry;
	struct subrequest	*upload;	/* replaces the socket */
	struct subrequest	*outgoing;	/* NULL if not fetching */
	char			 digest[STORE_DIGEST_BYTES];
	uint64_t		 at, end;	/* range left to send */
	uint64_t		 size;		/* size of the whole blob */
	size_t			 batched;	/* bytes in registry->batch */
	uint64_t		 seed;		/* shuffles the sources */
	struct spool_chunk	*chunk;
	int64_t			 spool_at; /* the blob's offset in the spool */
	size_t			 failed;	/* consecutive failures */
	struct source_peer	 source;
	bool			 source_ok;	/* the source returned 200 */
};

struct registry {
	uv_tcp_t		 listener;	/* must be first */
	struct httpd		 http;
	struct worker		*worker;
	char			 name[TEMPORARY_NAME_BYTES];
	char			 path[TEMPORARY_NAME_BYTES];	/* "/v2/..." */
	struct registry_options	 options;
	struct source_peers	 peers;
	struct spool		*spool;		/* NULL if not spooling */
	struct blob_connection	 uploader;
	char			 batch[BATCH_BYTES + STREAM_READ_BYTES];
	char			 short_manifest[GGUF_MANIFEST_BYTES];
	unsigned int		 handles;	/* still open */
};

static void
release_registry(struct registry *registry)
{
	if (--registry->handles == 0)
		free(registry);
}

static void
abort_blob_connection(struct httpd_connection *http)
{
	struct blob_connection *connection = (struct blob_connection *)http;

	if (connection->outgoing != NULL)
		subrequest_stop(connection->outgoing);
	connection->outgoing = NULL;
	spool_flush(&connection->chunk);
	if (connection != &connection->registry->uploader)
		httpd_cut(http);
}

static void
begin_response(struct blob_connection *connection,
    const struct httpd_reply *started)
{
	char text[HEAD_BUFFER_BYTES];
	struct buf head = { .text = text, .capacity = sizeof(text) };

	httpd_begin_head(&head, started);
	(void)httpd_respond(&connection->http, &head, started);
}

static void
send_whole(struct blob_connection *connection, const struct httpd_reply *whole)
{
	begin_response(connection, whole);
	httpd_next(&connection->http);
}

static void	fetch_range(struct blob_connection *connection);

static void
on_head(void *context, int status, const char *type)
{
	struct blob_connection *connection = context;
	json_t *senders = connection->registry->options.senders;

	(void)type;
	connection->source_ok = status == 200;
	if (!connection->source_ok)
		return;
	if (json_object_get(senders, connection->digest) == NULL)
		json_object_set_new(senders, connection->digest, json_object());
	json_object_set_new(json_object_get(senders, connection->digest),
	    connection->source.target.node, json_true());
}

/* Read from the source only while Ollama and the disk keep up. */
static void
set_pause(struct blob_connection *connection)
{
	const struct spool *spool = connection->registry->spool;

	if (connection->outgoing != NULL)
		subrequest_pause(connection->outgoing, connection->http.slow ||
		    (spool != NULL && spool_is_behind(spool)));
}

static void
on_spool_drained(void *context)
{
	struct registry *registry = context;
	struct httpd_connection *http = registry->http.connections;

	set_pause(&registry->uploader);
	for (; http != NULL; http = http->next)
		set_pause((struct blob_connection *)http);
}

static void
end_spool(struct registry *registry)
{
	struct httpd_connection *http = registry->http.connections;

	if (registry->spool == NULL)
		return;
	for (; http != NULL; http = http->next)
		spool_flush(&((struct blob_connection *)http)->chunk);
	spool_flush(&registry->uploader.chunk);
	spool_end(registry->spool);
	registry->spool = NULL;
	on_spool_drained(registry);
}

void
registry_describe_error(char why[REGISTRY_ERROR_BYTES],
    const struct source_peer *source, const char *body, size_t length)
{
	char text[REGISTRY_ERROR_BYTES];

	llama_parse_error(body, length, text, sizeof(text));
	str_fmt(why, REGISTRY_ERROR_BYTES, "node %s: %s",
	    CLIP(source->target.node, 30),
	    CLIP(text[0] != '\0' ? text : "no response", 90));
}

static void
on_part(void *context, const char *bytes, size_t length)
{
	struct blob_connection *connection = context;
	struct spool *spool = connection->registry->spool;

	if (!connection->source_ok) {
		registry_describe_error(connection->registry->options.error,
		    &connection->source, bytes, length);
		return;
	}
	length = MIN(length, connection->end - connection->at);
	if (spool != NULL && !spool_write(spool, &connection->chunk,
	    connection->spool_at + (int64_t)connection->at, bytes, length))
		end_spool(connection->registry);
	connection->at += length;
	connection->failed = 0;
	if (connection->upload == NULL)
		(void)httpd_part(&connection->http, bytes, length);
	else {
		memcpy(connection->registry->batch + connection->batched, bytes,
		    length);
		connection->batched += length;
		if (connection->batched < BATCH_BYTES &&
		    connection->at < connection->end)
			return;
		connection->http.slow = !subrequest_part(connection->upload,
		    connection->registry->batch, connection->batched);
		connection->batched = 0;
	}
	set_pause(connection);
}

static void
on_done(void *context, const struct subrequest_response *response)
{
	struct blob_connection *connection = context;

	if (response->error != 0)
		registry_describe_error(connection->registry->options.error,
		    &connection->source, "", 0);
	connection->outgoing = NULL;
	spool_flush(&connection->chunk);
	connection->failed++;
	if (connection->at < connection->end)
		fetch_range(connection);
	else if (connection->upload == NULL)
		httpd_next(&connection->http);
}

void
registry_add_model(struct buf *lines, const struct source_peer *peer)
{
	const char *at;

	buf_text(lines, "?model=");
	for (at = peer->model; *at != '\0'; at++) {
		buf_add(lines, "%", 1);
		buf_hex(lines, (unsigned char)*at, 2);
	}
}

/*
 * Request a range from the next source. If none is left, abort the connection,
 * because Ollama would treat an error response as model data.
 */
static void
fetch_range(struct blob_connection *connection)
{
	struct registry *registry = connection->registry;
	const struct source_peer *source;
	struct catalog catalog = { 0 };
	struct holders holders;
	char path[HEAD_BUFFER_BYTES] = "";
	struct buf target = { .text = path, .capacity = sizeof(path) - 1 };

	connection->source_ok = false;
	(void)shared_state_catalog(registry->worker->router->shared, &catalog);
	holders_find(&holders, &catalog, registry->options.target,
	    registry->options.model, connection->seed);
	peer_select_mark(&registry->peers, &catalog);
	catalog_free(&catalog);
	source = peer_select_choose(&registry->peers, &holders,
	    connection->size, connection->failed);
	if (source == NULL) {
		abort_blob_connection(&connection->http);
		return;
	}
	connection->source = *source;
	buf_text(&target, "/api/v1/store/blobs/");
	buf_text(&target, connection->digest);
	registry_add_model(&target, source);
	buf_text(&target, "&from=");
	buf_number(&target, connection->at);
	buf_text(&target, "&to=");
	buf_number(&target, connection->end);
	connection->outgoing = subrequest_start(registry->worker,
	    &(struct subrequest_options){ .target = source->target,
	    .method = "GET", .path = path }, UINT64_MAX,
	    &(struct subrequest_events){ .done = on_done, .head = on_head,
	    .part = on_part, .context = connection });
	if (connection->outgoing == NULL)
		abort_blob_connection(&connection->http);
}

static void
fetch_blob(struct blob_connection *connection, const char *digest, int64_t size)
{
	const struct registry *registry = connection->registry;

	str_set(connection->digest, sizeof(connection->digest), digest);
	connection->size = (uint64_t)size;
	connection->seed = worker_random(registry->worker);
	connection->failed = 0;
	if (registry->spool != NULL)
		connection->spool_at = spool_blob(registry->spool, digest,
		    &size);
	fetch_range(connection);
}

void
registry_upload(struct registry *registry, struct subrequest *upload,
    const char *digest)
{
	struct blob_connection *connection = &registry->uploader;

	connection->http.slow = false;
	set_pause(connection);
	if (connection->upload != NULL)
		return;
	connection->upload = upload;
	connection->end = json_get_integer(registry->options.sizes, digest);
	fetch_blob(connection, digest, (int64_t)connection->end);
}

int64_t
registry_uploaded(const struct registry *registry)
{
	const struct blob_connection *connection = &registry->uploader;

	return connection->outgoing == NULL &&
	    connection->at < connection->end ? -1 : (int64_t)connection->at;
}

void
registry_end_upload(struct registry *registry)
{
	abort_blob_connection(&registry->uploader.http);
	registry->uploader = (struct blob_connection){ .registry = registry };
}

void
registry_list_only(struct registry *registry, const char *digest)
{
	registry->options.manifest = registry->short_manifest;
	registry->options.manifest_bytes = gguf_manifest(
	    registry->short_manifest, digest, 1);
}

/* Parse a range such as "bytes=0-99", which must lie within the blob. */
static bool
parse_range(struct blob_connection *connection,
    const struct http_request *request, uint64_t size)
{
	unsigned long long first, last;
	size_t i;

	for (i = 0; i < request->header_count; i++)
		if (strcmp(request->headers[i].name, "range") == 0 &&
		    sscanf(request->headers[i].value, "bytes=%llu-%llu",
		    &first, &last) == 2 && first <= last && last < size) {
			connection->at = first;
			connection->end = last + 1;
			return true;
		}
	return false;
}

/*
 * Ollama first requests the blob to get a Location header, and then requests
 * ranges from that location.
 */
static void
send_blob(struct blob_connection *connection,
    const struct http_request *request, const char *digest)
{
	char text[HEAD_BUFFER_BYTES], range[72];
	struct buf lines = { .text = text, .capacity = sizeof(text) };
	const struct registry *registry = connection->registry;
	int64_t size = json_get_integer(registry->options.sizes, digest);
	struct httpd_reply found = { .status = 200, .lines = text,
		.type = "application/octet-stream" };

	if (size == 0) {
		send_whole(connection, &(struct httpd_reply){ .status = 404 });
		return;
	}
	buf_header(&lines, "Location", request->target);
	if (!parse_range(connection, request, (uint64_t)size)) {
		found.length = connection->http.framing.bare ? size : 0;
		found.lines_bytes = lines.length;
		send_whole(connection, &found);
		return;
	}
	str_setf(range, sizeof(range), "bytes %llu-%llu/%lld",
	    (unsigned long long)connection->at,
	    (unsigned long long)connection->end - 1, (long long)size);
	buf_header(&lines, "Content-Range", range);
	found.status = 206;
	found.length = (int64_t)(connection->end - connection->at);
	found.lines_bytes = lines.length;
	begin_response(connection, &found);
	fetch_blob(connection, digest, size);
}

static void
handle_request(struct blob_connection *connection,
    const struct http_request *request)
{
	const struct registry *registry = connection->registry;
	const char *rest = str_has_prefix(request->target, registry->path) ?
	    request->target + strlen(registry->path) : "";

	if (str_has_prefix(rest, "/blobs/"))
		send_blob(connection, request, rest + strlen("/blobs/"));
	else if (str_has_prefix(rest, "/manifests/"))
		send_whole(connection, &(struct httpd_reply){ .status = 200,
		    .type = MANIFEST_TYPE, .part = registry->options.manifest,
		    .part_bytes = registry->options.manifest_bytes,
		    .length = (int64_t)registry->options.manifest_bytes });
	else
		send_whole(connection, &(struct httpd_reply){ .status = 404 });
}

static void
on_refuse(struct httpd_connection *http, const struct http_refusal *refusal)
{
	send_whole((struct blob_connection *)http, &(struct httpd_reply){
	    .status = refusal->status });
}

/* Parse and handle a request head. No supported request has a body. */
static void
on_request_head(struct httpd_connection *http, const char *bytes, size_t length)
{
	struct blob_connection *connection = (struct blob_connection *)http;
	struct http_refusal refusal = { 405, "method not allowed" };
	struct http_request request;
	char *text = malloc(length + 1);

	if (text == NULL) {
		abort_blob_connection(http);
		return;
	}
	memcpy(text, bytes, length);
	text[length] = '\0';
	if (http_request_read(&request, text, length, &refusal) == 0)
		http->framing = request.framing;
	else
		request.method = "";
	if (strcmp(request.method, "GET") == 0 ||
	    strcmp(request.method, "HEAD") == 0)
		handle_request(connection, &request);
	else
		httpd_refuse(http, &refusal);
	free(text);
}

static void
on_ready(struct httpd_connection *http)
{
	(void)http;
}

static void
on_drained(struct httpd_connection *http)
{
	set_pause((struct blob_connection *)http);
}

static void
on_closed(struct httpd_connection *http)
{
	release_registry(((struct blob_connection *)http)->registry);
	free(http);
}

static const struct httpd_events blob_connection_events = {
	.ready = on_ready,
	.head = on_request_head,
	.refuse = on_refuse,
	.drained = on_drained,
	.hurry = abort_blob_connection,
	.failed = abort_blob_connection,
	.closed = on_closed,
};

static void
on_connection(uv_stream_t *listener, int status)
{
	struct registry *registry = (struct registry *)listener;
	struct blob_connection *connection = status == 0 ?
	    calloc(1, sizeof(*connection)) : NULL;

	if (connection == NULL)
		return;
	connection->registry = registry;
	registry->handles++;
	if (httpd_accept(&registry->http, &connection->http, listener) != 0 ||
	    httpd_start(&connection->http, NULL) != 0)
		abort_blob_connection(&connection->http);
}

static void
on_handle_closed(uv_handle_t *handle)
{
	release_registry(handle->data);
}

void
registry_stop(struct registry *registry)
{
	struct httpd_connection *http, *next;

	if (registry == NULL)
		return;
	for (http = registry->http.connections; http != NULL; http = next) {
		next = http->next;
		abort_blob_connection(http);
	}
	registry_end_upload(registry);
	end_spool(registry);
	uv_close((uv_handle_t *)&registry->listener, on_handle_closed);
	uv_close((uv_handle_t *)&registry->http.timer, on_handle_closed);
}

static int
listen_on_loopback(struct registry *registry)
{
	struct sockaddr_in address;
	int length = sizeof(address), error;
	uint64_t word[2];

	if (getrandom(word, sizeof(word), 0) != sizeof(word))
		return -errno;
	(void)uv_ip4_addr("127.0.0.1", 0, &address);
	error = uv_tcp_bind(&registry->listener,
	    (const struct sockaddr *)&address, 0);
	if (error == 0)
		error = uv_listen((uv_stream_t *)&registry->listener, BACKLOG,
		    on_connection);
	if (error == 0)
		error = uv_tcp_getsockname(&registry->listener,
		    (struct sockaddr *)&address, &length);
	temporary_name(registry->name, ntohs(address.sin_port), word);
	str_setf(registry->path, sizeof(registry->path), "/v2%s",
	    strchr(registry->name, '/'));
	*strrchr(registry->path, ':') = '\0';
	return error;
}

int
registry_start(struct registry **started, struct worker *worker,
    const struct registry_options *options, const struct source_peers *peers)
{
	struct registry *registry = malloc(sizeof(*registry));
	char directory[PATH_MAX];
	int error;

	if (registry == NULL)
		return -ENOMEM;
	*registry = (struct registry){ .worker = worker, .options = *options,
		.peers = *peers, .uploader.registry = registry, .handles = 2 };
	registry->http = (struct httpd){
		.loop = &worker->loop,
		.scratch = &worker->scratch,
		.events = &blob_connection_events,
		.timed = true,
		.limits = {
			.head = { .line_bytes = HEAD_BYTES_MAX,
				.head_bytes = HEAD_BYTES_MAX,
				.headers = HTTP_HEADERS_MAX },
			.idle_ms = IDLE_MS,
			.head_ms = HEAD_MS,
			.take_ms = SEND_TIMEOUT_MS,
			.linger_ms = 1000,
			.linger_max_ms = 1000,
		},
	};
	uv_timer_init(&worker->loop, &registry->http.timer);
	uv_tcp_init(&worker->loop, &registry->listener);
	registry->http.timer.data = registry->listener.data = registry;
	error = listen_on_loopback(registry);
	if (error != 0) {
		registry_stop(registry);
		return error;
	}
	/* Otherwise the next receiver can still get a slot at the source. */
	if (peers->contended &&
	    downloads_directory(worker, true, directory) != NULL)
		registry->spool = spool_begin(&worker->router->transfer->spools,
		    &worker->loop, &(struct spool_options){
		    .directory = directory,
		    .backend = options->target->backend,
		    .model = options->model, .sizes = options->sizes,
		    .manifest = options->manifest,
		    .manifest_bytes = options->manifest_bytes,
		    .drained = on_spool_drained, .context = registry });
	*started = registry;
	return 0;
}

const char *
registry_name(const struct registry *registry)
{
	return registry->name;
}
