#include "lib/hash.h"
#include "router/transfer/sources.h"

#include <string.h>

#include "config/backend_kind.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"

/*
 * Keep a uniform random sample in random order (inside-out Fisher-Yates
 * shuffle).
 */
static void
add_to_sample(struct source_peer peers[SOURCES_MAX], size_t *seen,
    const struct source_peer *peer, uint64_t *seed)
{
	size_t place = random_draw(seed) % (*seen + 1);

	if (place < *seen && *seen < SOURCES_MAX)
		peers[*seen] = peers[place];
	if (place < SOURCES_MAX)
		peers[place] = *peer;
	(*seen)++;
}

/* The form in which a backend has the model, in order of preference. */
enum holding {
	HOLDING_MODEL,		/* an Ollama model with its template */
	HOLDING_FILE,
	HOLDING_MEMORY,		/* loaded, but not in Ollama's model list yet */
	HOLDING_NONE
};

static enum holding
holding_of(const struct catalog_backend *backend,
    const struct catalog_model *copy, const struct backend_ref *target)
{
	if (strcmp(backend->target.node, target->node) == 0 ||
	    !(backend->responsive || backend->silent) ||
	    backend->agentless || copy->transfer[0] != '\0')
		return HOLDING_NONE;
	if ((backend->kind & SCHEDULE_OLLAMA) != 0)
		return copy->memory_only ? HOLDING_MEMORY : HOLDING_MODEL;
	return backend_traits(backend->server)->names_files ? HOLDING_FILE :
	    HOLDING_NONE;
}

void
holders_find(struct holders *holders, const struct catalog *catalog,
    const struct backend_ref *target, const char *model, uint64_t seed)
{
	enum holding best = HOLDING_NONE;
	const struct catalog_backend *backend;
	const struct catalog_model *copy;
	size_t i, whole = 0;
	struct source_peer peer;
	bool local;

	memset(holders, 0, sizeof(*holders));
	for (i = 0; i < catalog->model_count; i++) {
		copy = &catalog->models[i];
		backend = &catalog->backends[copy->backend];
		if (model_name_same(copy->name, model))
			best = MIN(best, holding_of(backend, copy, target));
	}
	for (i = 0; i < catalog->model_count; i++) {
		copy = &catalog->models[i];
		backend = &catalog->backends[copy->backend];
		if (!model_name_same(copy->name, model))
			continue;
		local = strcmp(backend->target.node, target->node) == 0;
		holders->on_target |= copy->transfer[0] == '\0' &&
		    !copy->memory_only && local &&
		    strcmp(backend->target.backend, target->backend) == 0;
		peer.target = backend->target;
		str_set(peer.model, sizeof(peer.model),
		    model_name_is_shortened(copy->name) ? model : copy->name);
		if (copy->transfer[0] != '\0' && !local &&
		    (backend->kind & SCHEDULE_OLLAMA) != 0 &&
		    backend->responsive && !backend->agentless) {
			holders->receiving |= copy->receiving;
			add_to_sample(holders->coming, &holders->receivers,
			    &peer, &seed);
		}
		if (best == HOLDING_NONE ||
		    holding_of(backend, copy, target) != best)
			continue;
		if (backend->responsive)
			add_to_sample(holders->whole, &whole, &peer, &seed);
		else
			holders->silent = true;
	}
	holders->whole_count = MIN(whole, SOURCES_MAX);
	holders->coming_count = MIN(holders->receivers, SOURCES_MAX);
}

void
peer_select_mark(struct source_peers *peers, const struct catalog *catalog)
{
	const struct catalog_backend *backend;

	for (size_t i = 0; i < peers->count; i++) {
		backend = catalog_find_target(catalog, &peers->all[i].target);
		peers->down[i] = backend == NULL || !backend->responsive;
	}
}

/*
 * Sources with a slot get two attempts: one that was still receiving the model
 * ends its responses when it finishes, and then serves the rest from Ollama's
 * store.  Skip sources that are down, because a machine without power does not
 * refuse connections, and Ollama would give up on each range before the kernel
 * times out.
 */
const struct source_peer *
peer_select_choose(struct source_peers *peers,
    const struct holders *holders, uint64_t size, size_t failed)
{
	size_t own = 2 * peers->count, next;
	size_t others = peers->alone ? 0 : holders->whole_count;

	if (failed >= own + others)
		return NULL;
	if (peers->coming && size < SMALL_BLOB_BYTES)
		failed = (failed + own) % (own + others);
	if (failed >= own)
		return &holders->whole[failed - own];
	next = peers->turn++ % peers->count;
	return peers->down[next] && others > 0 ?
	    &holders->whole[failed % others] : &peers->all[next];
}
