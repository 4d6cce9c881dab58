#include "lib/hash.h"
#include "router/cache/model_generation.h"

#include <stdlib.h>
#include <string.h>

#include "schedule/name.h"

int
generations_init(struct editions *editions)
{
	memset(editions, 0, sizeof(*editions));
	return uv_mutex_init(&editions->mutex);
}

static uint64_t
add_text(uint64_t hash, const char *text)
{
	return hash_mix(hash ^ name_hash(text, strlen(text)));
}

/*
 * Without a digest, replicas cannot be assumed equal, so adding or removing a
 * server starts a new generation.
 */
struct edition
generation_of(const struct drover_model_row *row, const char *version)
{
	uint64_t hash = row->size > 0 && row->size < 0x1p63 ?
	    (uint64_t)row->size : 0;
	uint64_t identity = add_text(add_text(hash, version),
	    row->weights[0] != '\0' ? row->weights : row->digest) | 1;

	hash = add_text(identity, row->digest);
	if (row->digest[0] == '\0')
		hash = add_text(add_text(hash, row->node), row->backend);
	return (struct edition){ name_hash_model(row->name), hash, identity,
	    0 };
}

static int
compare_names(const void *one, const void *other)
{
	const struct edition *a = one, *b = other;

	return (a->name > b->name) - (a->name < b->name);
}

static int
compare_copies(const void *one, const void *other)
{
	const struct edition *a = one, *b = other;

	return a->name != b->name ? compare_names(a, b) :
	    (a->content > b->content) - (a->content < b->content);
}

/*
 * Reduce the list to one entry per name.  Identical replicas do not affect the
 * hash.
 */
static size_t
merge_replicas(struct edition *copies, size_t count)
{
	uint64_t content = 0;
	size_t i, last = 0;

	qsort(copies, count, sizeof(*copies), compare_copies);
	for (i = 0; i < count; i++) {
		if (copies[i].name != copies[last].name)
			copies[++last] = copies[i];
		else if (i > 0 && copies[i].content != content)
			copies[last].content = hash_mix(copies[last].content) ^
			    copies[i].content;
		if (copies[i].identity != copies[last].identity)
			copies[last].identity = 0;
		content = copies[i].content;
	}
	return last + 1;
}

static struct edition *
find_edition(const struct editions *editions, uint64_t name)
{
	const struct edition wanted = { .name = name };

	return editions->count == 0 ? NULL : bsearch(&wanted, editions->all,
	    editions->count, sizeof(wanted), compare_names);
}

void
generations_set(struct editions *editions, struct edition *copies, size_t count)
{
	const struct edition *known;
	struct edition *former;
	size_t i;

	count = copies == NULL ||
	    count == 0 ? 0 : merge_replicas(copies, count);
	uv_mutex_lock(&editions->mutex);
	for (i = 0; i < count; i++) {
		known = find_edition(editions, copies[i].name);
		copies[i].number = known != NULL && known->content ==
		    copies[i].content ? known->number : ++editions->last;
	}
	former = editions->all;
	editions->all = copies;
	editions->count = count;
	uv_mutex_unlock(&editions->mutex);
	free(former);
}

void
generations_renew(struct editions *editions, const char *model)
{
	uint64_t name = name_hash_model(model);
	struct edition *edition;

	uv_mutex_lock(&editions->mutex);
	edition = find_edition(editions, name);
	if (edition != NULL)
		edition->number = ++editions->last;
	uv_mutex_unlock(&editions->mutex);
}

uint64_t
generations_number(struct editions *editions, const char *model)
{
	uint64_t name = name_hash_model(model), number;
	const struct edition *edition;

	uv_mutex_lock(&editions->mutex);
	edition = find_edition(editions, name);
	number = edition == NULL || edition->identity == 0 ? 0 :
	    edition->number;
	uv_mutex_unlock(&editions->mutex);
	return number;
}
