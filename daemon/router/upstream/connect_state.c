#include <string.h>

#include "lib/hash.h"
#include "replica/name.h"
#include "router/engine/worker.h"
#include "router/upstream/connect_state.h"
#include "serverlog/log_path.h"

static int64_t
body_length(const struct upstream_options *options)
{
	const struct json_patch *patch = &options->patch;

	if (options->more != NULL)
		return -1;
	return (int64_t)(patch->text == NULL ? options->body_bytes :
	    options->body_bytes - patch->old.length + strlen(patch->text));
}

struct connect_state *
connect_state_make(struct worker *worker,
    const struct upstream_options *options)
{
	const struct upstream *upstream = options->upstream;
	char key[KEY_FILE_BYTES], target[LOG_PATH_BYTES];
	const struct http_request_head head = { .url = &upstream->url,
		.method = options->method,
		.target = upstream->is_marked ?
		    log_path_mark(target, options->target) : options->target,
		.headers = options->headers->text,
		.headers_bytes = options->headers->length,
		.length = body_length(options), .key = key };
	struct buf lines = { 0 };
	struct connect_state *pending;
	unsigned int i;
	size_t bytes;

	credentials_get_key(worker->router, upstream, key);
	lines.capacity = strlen(head.method) + strlen(head.target) +
	    strlen(head.url->authority) + strlen(head.url->prefix) +
	    head.headers_bytes + strlen(key) + HTTP_HEAD_EXTRA_BYTES;
	bytes = sizeof(struct connect_state) + lines.capacity;
	pending = worker_alloc(worker, bytes);
	if (pending == NULL)
		return NULL;
	pending->bytes = bytes;
	memcpy(pending->node, upstream->watcher[0] != '\0' ? upstream->watcher :
	    upstream->node, sizeof(pending->node));
	for (i = 0; i < upstream->address_count; i++)
		memcpy(&pending->addresses[i], &upstream->addresses[i],
		    sizeof(pending->addresses[i]));
	pending->address_count = upstream->address_count;
	pending->address = 0;
	pending->is_local = upstream->is_local;
	/* An intercepted client has chosen the address itself. */
	pending->user_code = upstream->verbatim ? 0 : upstream->user_code;
	pending->proxied = upstream->url.proxy != NULL;
	pending->cluster = 0;
	if (upstream->url.secure) {
		/*
		 * A connection verified for one name must not be reused for
		 * another.
		 */
		pending->cluster = hash_mix(name_hash(upstream->backend,
		    strlen(upstream->backend)) ^ name_hash(
		    head.url->authority, strlen(head.url->authority))) | 1;
		memcpy(pending->node, upstream->backend, sizeof(pending->node));
	}
	lines.text = pending->head;
	http_connection_head(&lines, &head);
	pending->head_bytes = lines.length;
	return pending;
}
