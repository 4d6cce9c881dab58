#include "lib/hash.h"
#include "router/upstream/connect_state.h"

#include <string.h>

#include "router/engine/worker.h"
#include "schedule/name.h"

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
	char key[KEY_FILE_BYTES];
	const struct http_request_head head = { .url = &upstream->url,
		.method = options->method, .target = options->target,
		.headers = options->headers->text,
		.headers_bytes = options->headers->length,
		.length = body_length(options), .key = key };
	struct buf lines = { 0 };
	struct connect_state *errand;
	unsigned int i;
	size_t bytes;

	/* A peer adds the key for its own backends. */
	key[0] = '\0';
	if (upstream->here)
		backend_keys_get(&worker->router->backend_keys,
		    upstream->backend, key);
	lines.room = strlen(head.method) + strlen(head.target) +
	    strlen(head.url->authority) + strlen(head.url->prefix) +
	    head.headers_bytes + strlen(key) + HTTP_HEAD_EXTRA_BYTES;
	bytes = sizeof(struct connect_state) + lines.room;
	errand = worker_alloc(worker, bytes);
	if (errand == NULL)
		return NULL;
	errand->bytes = bytes;
	memcpy(errand->node, upstream->node, sizeof(errand->node));
	for (i = 0; i < upstream->address_count; i++)
		memcpy(&errand->addresses[i], &upstream->addresses[i],
		    sizeof(errand->addresses[i]));
	errand->address_count = upstream->address_count;
	errand->address = 0;
	errand->here = upstream->here;
	errand->cluster = 0;
	if (upstream->url.secure) {
		/*
		 * A connection verified for one name must not be reused for
		 * another.
		 */
		errand->cluster = hash_mix(name_hash(upstream->backend,
		    strlen(upstream->backend)) ^ name_hash(
		    head.url->authority, strlen(head.url->authority))) | 1;
		memcpy(errand->node, upstream->backend, sizeof(errand->node));
	}
	lines.text = errand->head;
	http_connection_head(&lines, &head);
	errand->head_bytes = lines.length;
	return errand;
}

void
connect_state_free(struct worker *worker, struct connect_state *errand)
{
	worker_give(worker, errand, errand->bytes);
}
