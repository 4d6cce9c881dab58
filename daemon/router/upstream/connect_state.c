#include "lib/hash.h"
#include "router/upstream/connect_state.h"

#include <string.h>

#include "lib/buf.h"
#include "router/engine/worker.h"
#include "schedule/name.h"

/* Only local backends get a key here; a peer adds the key for its own. */
static void
find_key(struct worker *worker, const struct upstream *upstream,
    char key[KEY_FILE_BYTES])
{
	key[0] = '\0';
	if (upstream->here)
		backend_keys_get(&worker->router->backend_keys,
		    upstream->backend, key);
}

static void
add_key(struct buf *lines, const char *key)
{
	if (key[0] == '\0')
		return;
	buf_text(lines, "Authorization: Bearer ");
	buf_text(lines, key);
	buf_add(lines, "\r\n", 2);
}

struct connect_state *
connect_state_make(struct worker *worker,
    const struct upstream_options *options)
{
	const struct upstream *upstream = options->upstream;
	struct buf lines = { .room = options->head_bytes +
		strlen(upstream->authority) + 16 };
	char key[KEY_FILE_BYTES];
	struct connect_state *errand;
	unsigned int i;
	size_t bytes;

	find_key(worker, upstream, key);
	if (key[0] != '\0')
		lines.room += strlen(key) + 32;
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
	if (upstream->secure) {
		/*
		 * A connection verified for one name must not be reused for
		 * another.
		 */
		errand->cluster = hash_mix(name_hash(upstream->backend,
		    strlen(upstream->backend)) ^ name_hash(
		    upstream->authority, strlen(upstream->authority))) | 1;
		memcpy(errand->node, upstream->backend, sizeof(errand->node));
	}
	lines.text = errand->head;
	buf_add(&lines, options->head, options->head_bytes);
	buf_header(&lines, "Host", options->upstream->authority);
	add_key(&lines, key);
	buf_add(&lines, "\r\n", 2);
	errand->head_bytes = lines.length;
	return errand;
}

void
connect_state_free(struct worker *worker, struct connect_state *errand)
{
	worker_give(worker, errand, errand->bytes);
}
