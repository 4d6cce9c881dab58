#include "lib/hash.h"
#include "router/cache/store.h"

#include <stdlib.h>
#include <string.h>

#include "replica/name.h"

int
generations_init(struct generations *generations)
{
	memset(generations, 0, sizeof(*generations));
	return uv_mutex_init(&generations->mutex);
}

static uint64_t
add_text(uint64_t hash, const char *text)
{
	return hash_mix(hash ^ name_hash(text, strlen(text)));
}

/*
 * Compute a replica's hashes. Replicas without a digest cannot be assumed
 * equal, so adding or removing one starts a new generation.
 */
struct generation
generation_of(const struct drover_model_row *row,
    const struct drover_fingerprint_row *more, const char *version)
{
	uint64_t hash = row->size > 0 && row->size < 0x1p63 ?
	    (uint64_t)row->size : 0;
	uint64_t identity = add_text(add_text(hash, version),
	    row->weights[0] != '\0' ? row->weights : row->digest) | 1;

	hash = add_text(identity, row->digest);
	if (row->digest[0] == '\0')
		hash = add_text(add_text(hash, row->node), row->backend);
	if (more != NULL)
		hash = add_text(hash + more->stale, more->stamp);
	return (struct generation){ name_hash_model(row->name), hash, identity,
	    0 };
}

static int
compare_names(const void *one, const void *other)
{
	const struct generation *a = one, *b = other;

	return (a->name > b->name) - (a->name < b->name);
}

static int
compare_replicas(const void *one, const void *other)
{
	const struct generation *a = one, *b = other;

	return a->name != b->name ? compare_names(a, b) :
	    (a->content > b->content) - (a->content < b->content);
}

/*
 * Reduce the list to one entry per name.  Identical replicas do not affect the
 * hash.
 */
static size_t
merge_replicas(struct generation *replicas, size_t count)
{
	uint64_t content = 0;
	size_t i, last = 0;

	qsort(replicas, count, sizeof(*replicas), compare_replicas);
	for (i = 0; i < count; i++) {
		if (replicas[i].name != replicas[last].name)
			replicas[++last] = replicas[i];
		else if (i > 0 && replicas[i].content != content)
			replicas[last].content =
			    hash_mix(
			    replicas[last].content) ^ replicas[i].content;
		if (replicas[i].identity != replicas[last].identity)
			replicas[last].identity = 0;
		content = replicas[i].content;
	}
	return last + 1;
}

static struct generation *
find_generation(const struct generations *generations, uint64_t name)
{
	const struct generation wanted = { .name = name };

	return generations->count == 0 ? NULL : bsearch(&wanted,
	    generations->all, generations->count, sizeof(wanted),
	    compare_names);
}

void
generations_set(struct generations *generations, struct generation *replicas,
    size_t count)
{
	const struct generation *known;
	struct generation *previous;
	size_t i;

	count = replicas == NULL ||
	    count == 0 ? 0 : merge_replicas(replicas, count);
	uv_mutex_lock(&generations->mutex);
	for (i = 0; i < count; i++) {
		known = find_generation(generations, replicas[i].name);
		replicas[i].number = known != NULL && known->content ==
		    replicas[i].content ? known->number : ++generations->last;
	}
	previous = generations->all;
	generations->all = replicas;
	generations->count = count;
	uv_mutex_unlock(&generations->mutex);
	free(previous);
}

void
generations_renew(struct generations *generations, const char *model)
{
	uint64_t name = name_hash_model(model);
	struct generation *generation;

	uv_mutex_lock(&generations->mutex);
	generation = find_generation(generations, name);
	if (generation != NULL)
		generation->number = ++generations->last;
	uv_mutex_unlock(&generations->mutex);
}

uint64_t
generations_number(struct generations *generations, const char *model)
{
	uint64_t name = name_hash_model(model), number;
	const struct generation *generation;

	uv_mutex_lock(&generations->mutex);
	generation = find_generation(generations, name);
	number = generation == NULL || generation->identity == 0 ? 0 :
	    generation->number;
	uv_mutex_unlock(&generations->mutex);
	return number;
}
