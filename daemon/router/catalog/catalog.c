#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/backend_kind.h"
#include "lib/map.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "replica/model_name.h"
#include "replica/name.h"
#include "router/catalog/catalog.h"

void
catalog_free(struct catalog *catalog)
{
	free(catalog->backends);
	free(catalog->models);
	free(catalog->loaded);
	*catalog = (struct catalog){ 0 };
}

static void *
copy_array(const void *elements, size_t count, size_t size)
{
	void *copy = malloc((count + 1) * size);

	if (copy != NULL && count > 0)
		memcpy(copy, elements, count * size);
	return copy;
}

int
catalog_copy(struct catalog *catalog, const struct catalog *from)
{
	*catalog = *from;
	catalog->backends = copy_array(from->backends, from->backend_count,
	    sizeof(from->backends[0]));
	catalog->models = copy_array(from->models, from->model_count,
	    sizeof(from->models[0]));
	catalog->loaded = copy_array(from->loaded, from->loaded_count,
	    sizeof(from->loaded[0]));
	catalog->loaded_room = from->loaded_count;
	catalog->backend_room = from->backend_count;
	catalog->model_room = from->model_count;
	if (catalog->backends != NULL && catalog->models != NULL &&
	    catalog->loaded != NULL)
		return 0;
	catalog_free(catalog);
	return -ENOMEM;
}

int
catalog_add_backend(struct catalog *catalog,
    const struct catalog_backend *backend)
{
	if (vec_reserve(&catalog->backends, &catalog->backend_room,
	    catalog->backend_count + 1) != 0)
		return -ENOMEM;
	catalog->backends[catalog->backend_count++] = *backend;
	return 0;
}

int
catalog_add_model(struct catalog *catalog, const struct catalog_model *model)
{
	if (vec_reserve(&catalog->models, &catalog->model_room,
	    catalog->model_count + 1) != 0)
		return -ENOMEM;
	catalog->models[catalog->model_count++] = *model;
	return 0;
}

/* Number the models from 0, giving equivalent names the same number. */
static int
number_names(struct catalog *catalog, uint32_t *count)
{
	struct catalog_model *model = catalog->models, *same;
	struct map names = { .size = 0 };
	size_t i, cursor;
	uint64_t hash;
	int error = 0;

	*count = 0;
	for (i = 0; error == 0 && i < catalog->model_count; i++, model++) {
		hash = name_hash_model(model->name);
		cursor = 0;
		while ((same = map_next(&names, hash, &cursor)) != NULL)
			if (model_name_same(same->name, model->name))
				break;
		if (same == NULL)
			error = map_add(&names, hash, model);
		model->number = same != NULL ? same->number : (*count)++;
	}
	map_free(&names);
	return error;
}

/*
 * Stable counting sort of model indexes by name number or backend number.  The
 * numbers must be less than "keys", and "next" needs keys + 1 elements.
 */
static void
sort_indexes(const struct catalog *catalog, bool by_name, uint32_t keys,
    const uint32_t *from, uint32_t *to, uint32_t *next)
{
	const struct catalog_model *models = catalog->models;
	size_t i;

	memset(next, 0, (keys + 1) * sizeof(*next));
	for (i = 0; i < catalog->model_count; i++)
		next[(by_name ? models[i].number : models[i].backend) + 1]++;
	for (i = 1; i < keys; i++)
		next[i] += next[i - 1];
	for (i = 0; i < catalog->model_count; i++)
		to[next[by_name ? models[from[i]].number :
		    models[from[i]].backend]++] = from[i];
}

/* Radix sort by name, then by backend, in linear time. */
int
catalog_order(struct catalog *catalog)
{
	size_t count = catalog->model_count, i;
	uint32_t names, backends = (uint32_t)catalog->backend_count;
	uint32_t *places, *next;
	struct catalog_model *models;
	int error = number_names(catalog, &names);

	if (error != 0)
		return error;
	places = calloc(2 * count + 1, sizeof(*places));
	next = calloc(MAX(names, backends) + 1, sizeof(*next));
	models = malloc((count + 1) * sizeof(*models));
	if (places == NULL || next == NULL || models == NULL) {
		free(models);
		free(places);
		free(next);
		return -ENOMEM;
	}
	for (i = 0; i < count; i++)
		places[i] = (uint32_t)i;
	sort_indexes(catalog, false, backends, places, places + count, next);
	sort_indexes(catalog, true, names, places + count, places, next);
	for (i = 0; i < count; i++)
		models[i] = catalog->models[places[i]];
	free(catalog->models);
	catalog->models = models;
	catalog->model_room = count + 1;
	free(places);
	free(next);
	return 0;
}

static bool
is_candidate(const struct catalog *catalog, const struct catalog_model *model,
    unsigned int kinds)
{
	const struct catalog_backend *backend =
	    &catalog->backends[model->backend];

	return backend->responsive && (backend->kind & kinds) != 0 &&
	    model->transfer[0] == '\0';
}

/* Only a server that manages its models reports the size of every file. */
static bool
is_deleted(const struct catalog *catalog, const struct catalog_model *model)
{
	const struct catalog_backend *backend =
	    &catalog->backends[model->backend];

	return model->memory_only &&
	    backend_traits(backend->server)->manages_models;
}

/* Check whether a backend would include the model in its list. */
static bool
is_listed(const struct catalog *catalog, const struct catalog_model *model,
    unsigned int kinds)
{
	return is_candidate(catalog, model, kinds) &&
	    !is_deleted(catalog, model);
}

struct cover {
	const struct catalog	*catalog;
	unsigned int		 kinds;		/* kinds in the current pass */
	bool			*covered;	/* by model number */
	uint32_t		*added;		/* new models per backend */
	/*
	 * A bucket queue of backends, keyed by their last known "added" count.
	 * Links hold an index plus 1, and "max" is the highest bucket in use.
	 */
	uint32_t		*heads, *next;
	uint32_t		 max;
	/* The model indexes, grouped by backend. */
	size_t			*first; /* start of each group, and the end */
	uint32_t		*models;
};

static bool
cover_begin(struct cover *cover)
{
	const struct catalog *catalog = cover->catalog;
	size_t backends = catalog->backend_count;
	size_t models = catalog->model_count, i;

	cover->covered = calloc(models + 1, sizeof(*cover->covered));
	cover->added = calloc(backends + 1, sizeof(*cover->added));
	cover->next = calloc(backends + 1, sizeof(*cover->next));
	cover->heads = calloc(models + 1, sizeof(*cover->heads));
	cover->first = calloc(backends + 2, sizeof(*cover->first));
	cover->models = calloc(models + 1, sizeof(*cover->models));
	if (cover->covered == NULL || cover->added == NULL ||
	    cover->next == NULL || cover->heads == NULL ||
	    cover->first == NULL || cover->models == NULL)
		return false;
	for (i = 0; i < models; i++)
		cover->first[catalog->models[i].backend + 2]++;
	for (i = 2; i < backends + 2; i++)
		cover->first[i] += cover->first[i - 1];
	for (i = 0; i < models; i++)
		cover->models[cover->first[catalog->models[i].backend +
		    1]++] = (uint32_t)i;
	return true;
}

static void
cover_end(struct cover *cover)
{
	free(cover->covered);
	free(cover->added);
	free(cover->next);
	free(cover->heads);
	free(cover->first);
	free(cover->models);
}

static void
enqueue_backend(struct cover *cover, uint32_t backend)
{
	uint32_t *head = &cover->heads[cover->added[backend]];

	cover->next[backend] = *head;
	*head = backend + 1;
}

static void
count_added(struct cover *cover)
{
	const struct catalog_model *model = cover->catalog->models;
	size_t i;

	memset(cover->added, 0, cover->catalog->backend_count *
	    sizeof(*cover->added));
	for (i = 0; i < cover->catalog->model_count; i++, model++)
		cover->added[model->backend] +=
		    !cover->covered[model->number] &&
		    is_listed(cover->catalog, model, cover->kinds);
	memset(cover->heads, 0, (cover->catalog->model_count + 1) *
	    sizeof(*cover->heads));
	cover->max = 0;
	for (i = cover->catalog->backend_count; i > 0; i--) {
		enqueue_backend(cover, (uint32_t)i - 1);
		cover->max = MAX(cover->max, cover->added[i - 1]);
	}
}

/* Mark a model as covered, if it is listed and is not covered yet. */
static void
cover_model(struct cover *cover, size_t i)
{
	const struct catalog_model *models = cover->catalog->models;
	uint32_t number = models[i].number;

	if (cover->covered[number] ||
	    !is_listed(cover->catalog, &models[i], cover->kinds))
		return;
	cover->covered[number] = true;
	/* Models with the same name are adjacent. */
	while (i > 0 && models[i - 1].number == number)
		i--;
	for (; i < cover->catalog->model_count &&
	    models[i].number == number; i++)
		cover->added[models[i].backend] -= is_listed(cover->catalog,
		    &models[i], cover->kinds);
}

/*
 * Return the backend that adds the most models, moving stale entries to their
 * correct bucket.  Returns the backend count if none adds any.
 */
static size_t
pop_best(struct cover *cover)
{
	uint32_t backend;

	while (cover->max > 0) {
		if (cover->heads[cover->max] == 0) {
			cover->max--;
			continue;
		}
		backend = cover->heads[cover->max] - 1;
		cover->heads[cover->max] = cover->next[backend];
		if (cover->added[backend] == cover->max)
			return backend;
		enqueue_backend(cover, backend);
	}
	return cover->catalog->backend_count;
}

const char *
catalog_only(const struct catalog *catalog, unsigned int kinds)
{
	const struct catalog_model *one, *only = NULL;
	size_t i;

	for (i = 0; i < catalog->model_count; i++) {
		one = &catalog->models[i];
		if (one->transfer[0] != '\0' || one->alias ||
		    (catalog->backends[one->backend].kind & kinds) == 0)
			continue;
		if (only != NULL && only->number != one->number)
			return NULL;
		only = one;
	}
	return only == NULL ? NULL : only->name;
}

size_t
catalog_cover(const struct catalog *catalog, unsigned int kinds, bool *chosen)
{
	struct cover cover = { .catalog = catalog };
	bool allocated = cover_begin(&cover);
	unsigned int kind = SCHEDULE_OLLAMA;
	size_t i, best, count = 0;

	memset(chosen, 0, catalog->backend_count * sizeof(*chosen));
	for (; allocated && kind <= SCHEDULE_ANY; kind <<= 1) {
		cover.kinds = kinds & kind;
		count_added(&cover);
		while ((best = pop_best(&cover)) < catalog->backend_count) {
			chosen[best] = true;
			count++;
			for (i = cover.first[best]; i < cover.first[best + 1];
			    i++)
				cover_model(&cover, cover.models[i]);
		}
	}
	cover_end(&cover);
	return count;
}

static size_t
select_owners(const struct catalog *catalog, const char *model,
    unsigned int kinds, bool stored, bool *chosen)
{
	const struct catalog_model *one;
	size_t i, count = 0;

	memset(chosen, 0, catalog->backend_count * sizeof(*chosen));
	for (i = 0; i < catalog->model_count; i++) {
		one = &catalog->models[i];
		if (chosen[one->backend] ||
		    !is_candidate(catalog, one, kinds) ||
		    (stored && is_deleted(catalog, one)) ||
		    !model_name_same(one->name, model))
			continue;
		chosen[one->backend] = true;
		count++;
	}
	return count;
}

size_t
catalog_owners(const struct catalog *catalog, const char *model,
    unsigned int kinds, bool *chosen)
{
	return select_owners(catalog, model, kinds, false, chosen);
}

size_t
catalog_stored_owners(const struct catalog *catalog, const char *model,
    unsigned int kinds, bool *chosen)
{
	size_t count = select_owners(catalog, model, kinds, true, chosen);

	return count > 0 ? count : catalog_owners(catalog, model, kinds,
	    chosen);
}

bool
catalog_is_silent(const struct catalog *catalog, const char *model,
    unsigned int kinds, const struct catalog_backend *backend)
{
	const struct catalog_backend *owner;
	const struct catalog_model *one;
	size_t i;

	for (i = 0; i < catalog->model_count; i++) {
		one = &catalog->models[i];
		owner = &catalog->backends[one->backend];
		if ((owner->silent || owner->asleep) &&
		    (owner->kind & kinds) != 0 &&
		    (backend == NULL || backend == owner) &&
		    one->transfer[0] == '\0' &&
		    model_name_same(one->name, model))
			return true;
	}
	return false;
}

size_t
catalog_all(const struct catalog *catalog, unsigned int kinds, bool *chosen)
{
	size_t i, count = 0;

	for (i = 0; i < catalog->backend_count; i++) {
		chosen[i] = catalog->backends[i].responsive &&
		    (catalog->backends[i].kind & kinds) != 0;
		count += chosen[i];
	}
	return count;
}

const struct catalog_backend *
catalog_find(const struct catalog *catalog, const char *name)
{
	const struct catalog_backend *backend, *found = NULL;
	const char *slash = strchr(name, '/');
	size_t i, node = slash == NULL ? 0 : (size_t)(slash - name);

	for (i = 0; i < catalog->backend_count; i++) {
		backend = &catalog->backends[i];
		if (strcmp(backend->target.backend,
		    slash == NULL ? name : slash + 1) != 0)
			continue;
		if (slash != NULL && (strlen(backend->target.node) != node ||
		    memcmp(backend->target.node, name, node) != 0))
			continue;
		if (found != NULL)
			return NULL;
		found = backend;
	}
	return found;
}

void
catalog_restrict(struct catalog *catalog, const char *node)
{
	size_t i;

	for (i = 0; i < catalog->backend_count; i++)
		if (strcmp(catalog->backends[i].target.node, node) != 0)
			catalog->backends[i].draining = true;
}

static bool
takes_models(const struct catalog_backend *backend)
{
	return backend->kind == SCHEDULE_OLLAMA && backend->responsive &&
	    !backend->draining && !backend->agentless;
}

/*
 * Find a backend that is pulling the model. Skip backends that already have it,
 * because a finished transfer can remain listed briefly.
 */
static const struct catalog_backend *
find_pulling(const struct catalog *catalog, const char *model, const bool *has)
{
	const struct catalog_model *one;
	size_t i;

	for (i = 0; i < catalog->model_count; i++) {
		one = &catalog->models[i];
		if (one->transfer[0] != '\0' && !has[one->backend] &&
		    model_name_same(one->name, model) &&
		    takes_models(&catalog->backends[one->backend]))
			return &catalog->backends[one->backend];
	}
	return NULL;
}

const struct catalog_backend *
catalog_find_target(const struct catalog *catalog,
    const struct backend_ref *target)
{
	char name[2 * SCHEDULE_NAME_BYTES];

	str_setf(name, sizeof(name), "%s/%s", target->node, target->backend);
	return catalog_find(catalog, name);
}

/*
 * Find the backend with the most free space, preferring one without the model.
 */
static const struct catalog_backend *
find_most_space(const struct catalog *catalog, const bool *has)
{
	const struct catalog_backend *backend, *best = NULL;
	bool best_has = true;
	double free_bytes, best_bytes = -1;
	size_t i;

	for (i = 0; i < catalog->backend_count; i++) {
		backend = &catalog->backends[i];
		if (!takes_models(backend) || (has[i] && !best_has))
			continue;
		free_bytes = isnan(backend->free_bytes) ? 0 :
		    backend->free_bytes;
		if (has[i] == best_has && free_bytes <= best_bytes)
			continue;
		best = backend;
		best_has = has[i];
		best_bytes = free_bytes;
	}
	return best;
}

const struct catalog_backend *
catalog_pull_target(const struct catalog *catalog, const char *model)
{
	const struct catalog_backend *best;
	bool *has = calloc(catalog->backend_count + 1, sizeof(*has));

	if (has == NULL)
		return NULL;
	catalog_owners(catalog, model, SCHEDULE_OLLAMA, has);
	best = find_pulling(catalog, model, has);
	if (best == NULL)
		best = find_most_space(catalog, has);
	free(has);
	return best;
}

const struct catalog_backend *
catalog_blob_target(const struct catalog *catalog)
{
	size_t i;

	for (i = 0; i < catalog->backend_count; i++)
		if (takes_models(&catalog->backends[i]))
			return &catalog->backends[i];
	return NULL;
}

const struct catalog_backend *
catalog_create_target(const struct catalog *catalog, const char *from)
{
	const struct catalog_model *model;
	size_t i;

	for (i = 0; i < catalog->model_count; i++) {
		model = &catalog->models[i];
		if (model->transfer[0] == '\0' &&
		    !is_deleted(catalog, model) &&
		    model_name_same(model->name, from) &&
		    takes_models(&catalog->backends[model->backend]))
			return &catalog->backends[model->backend];
	}
	return catalog_blob_target(catalog);
}

const char *
catalog_version(const struct catalog *catalog)
{
	const struct catalog_backend *backend;
	const char *oldest = "";
	size_t i;

	for (i = 0; i < catalog->backend_count; i++) {
		backend = &catalog->backends[i];
		if (backend->kind != SCHEDULE_OLLAMA ||
		    !(backend->responsive || backend->asleep) ||
		    backend->version[0] == '\0')
			continue;
		if (oldest[0] == '\0' ||
		    strverscmp(backend->version, oldest) < 0)
			oldest = backend->version;
	}
	return oldest;
}
