#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>
#include <uv.h>

#include "detect/fault.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "replica/name.h"
#include "router/catalog/catalog.h"
#include "router/engine/shared_state.h"
#include "shm/finding_table.h"

#define LISTS		(MERGE_MODELS + 1)
/* Maximum backends with a pending change; the next poll finds any others. */
#define CHANGED_MAX	16
#define SEEN_MAX	10000
/* The core reads the results of the last pulls within this time. */
#define PULLS_MAX	8
#define PULLS_KEPT_MS	60000

struct shared_state {
	uv_mutex_t		 mutex;
	atomic_bool		 any_name, has_cloud;
	char			*lists[LISTS];
	int64_t			 merged_ms[LISTS];
	char			 changed[CHANGED_MAX][SCHEDULE_NAME_BYTES];
	size_t			 changed_count;
	struct catalog		 catalog;
	json_t			*seen;	/* maps model to time first seen */
	struct finding_row	 pulls[PULLS_MAX];	/* oldest first */
};

int
shared_state_make(struct shared_state **shared)
{
	*shared = calloc(1, sizeof(**shared));
	if (*shared == NULL || ((*shared)->seen = json_object()) == NULL)
		return -ENOMEM;
	return uv_mutex_init(&(*shared)->mutex);
}

static void
forget_lists(struct shared_state *shared)
{
	size_t i;

	for (i = 0; i < LISTS; i++) {
		free(shared->lists[i]);
		shared->lists[i] = NULL;
	}
}

int
shared_state_catalog(struct shared_state *shared, struct catalog *catalog)
{
	int error;

	uv_mutex_lock(&shared->mutex);
	error = catalog_copy(catalog, &shared->catalog);
	uv_mutex_unlock(&shared->mutex);
	return error;
}

enum drover_backend_kind
shared_state_server(struct shared_state *shared,
    const struct backend_ref *target)
{
	enum drover_backend_kind kind = DROVER_BACKEND_KIND_UNKNOWN;
	const struct catalog_backend *backend;

	uv_mutex_lock(&shared->mutex);
	backend = catalog_find_target(&shared->catalog, target);
	if (backend != NULL)
		kind = backend->server;
	uv_mutex_unlock(&shared->mutex);
	return kind;
}

void
shared_state_set_catalog(struct shared_state *shared, struct catalog *catalog)
{
	struct catalog old;
	bool has_cloud = false;

	for (size_t i = 0; i < catalog->model_count; i++)
		has_cloud |= catalog->models[i].cloud;
	uv_mutex_lock(&shared->mutex);
	atomic_store(&shared->has_cloud, has_cloud);
	old = shared->catalog;
	shared->catalog = *catalog;
	atomic_store_explicit(&shared->any_name, catalog->backend_count ==
	    1 && catalog_only(catalog, SCHEDULE_ANY) != NULL &&
	    catalog->backends[0].kind == SCHEDULE_LLAMA_SERVER,
	    memory_order_relaxed);
	uv_mutex_unlock(&shared->mutex);
	catalog_free(&old);
}

/* Check whether the catalog already lists this model on this backend. */
static bool
has_model(const struct catalog *catalog, const struct catalog_model *model)
{
	uint64_t name = name_hash_model(model->name);
	size_t i;

	for (i = 0; i < catalog->model_count; i++)
		if (catalog->models[i].backend == model->backend &&
		    catalog->models[i].transfer[0] == '\0' &&
		    name_hash_model(catalog->models[i].name) == name)
			return true;
	return false;
}

/*
 * Add a model to the catalog. If allocation fails, the model appears later,
 * when the core reports it.
 */
void
shared_state_add_model(struct shared_state *shared,
    const struct backend_ref *target, const char *model)
{
	const struct catalog_backend *backend;
	struct catalog_model added = { 0 };
	struct catalog *catalog = &shared->catalog;

	model_name_shorten(added.name, model);
	uv_mutex_lock(&shared->mutex);
	backend = catalog_find_target(catalog, target);
	if (backend != NULL)
		added.backend = (uint32_t)(backend - catalog->backends);
	if (backend != NULL && !has_model(catalog, &added) &&
	    catalog_add_model(catalog, &added) == 0 &&
	    catalog_order(catalog) != 0)
		catalog->model_count--;
	uv_mutex_unlock(&shared->mutex);
}

bool
shared_state_lists_model(struct shared_state *shared, const char *model)
{
	const struct catalog *catalog = &shared->catalog;
	bool listed = false;

	uv_mutex_lock(&shared->mutex);
	for (size_t i = 0; i < catalog->model_count && !listed; i++)
		listed = catalog->models[i].transfer[0] == '\0' &&
		    model_name_same(catalog->models[i].name, model);
	uv_mutex_unlock(&shared->mutex);
	return listed;
}

bool
shared_state_has_cloud(const struct shared_state *shared)
{
	return atomic_load(&shared->has_cloud);
}

bool
shared_state_is_cloud(struct shared_state *shared, const char *model)
{
	const struct catalog *catalog = &shared->catalog;
	bool is_cloud = false;

	if (!shared_state_has_cloud(shared))
		return false;
	uv_mutex_lock(&shared->mutex);
	for (size_t i = 0; i < catalog->model_count && !is_cloud; i++)
		is_cloud = catalog->models[i].cloud &&
		    model_name_same(catalog->models[i].name, model);
	uv_mutex_unlock(&shared->mutex);
	return is_cloud;
}

bool
shared_state_is_serving(struct shared_state *shared)
{
	const struct catalog *catalog = &shared->catalog;
	bool responsive = false;
	size_t i;

	uv_mutex_lock(&shared->mutex);
	for (i = 0; i < catalog->backend_count && !responsive; i++)
		responsive = catalog->backends[i].responsive;
	uv_mutex_unlock(&shared->mutex);
	return responsive;
}

bool
shared_state_only_model(struct shared_state *shared, unsigned int kinds,
    char model[SCHEDULE_MODEL_BYTES])
{
	const char *only;

	uv_mutex_lock(&shared->mutex);
	only = catalog_only(&shared->catalog, kinds);
	if (only != NULL)
		str_set(model, SCHEDULE_MODEL_BYTES, only);
	uv_mutex_unlock(&shared->mutex);
	return only != NULL;
}

bool
shared_state_accepts_any_name(const struct shared_state *shared)
{
	return atomic_load_explicit(&shared->any_name, memory_order_relaxed);
}

char *
shared_state_list(struct shared_state *shared, enum merge_list list,
    int64_t now_ms)
{
	char *copy = NULL;

	uv_mutex_lock(&shared->mutex);
	if (shared->lists[list] != NULL &&
	    now_ms - shared->merged_ms[list] < LIST_CACHE_MS)
		copy = strdup(shared->lists[list]);
	uv_mutex_unlock(&shared->mutex);
	return copy;
}

void
shared_state_cache_list(struct shared_state *shared, enum merge_list list,
    const char *text, int64_t now_ms)
{
	uv_mutex_lock(&shared->mutex);
	free(shared->lists[list]);
	shared->lists[list] = strdup(text);
	shared->merged_ms[list] = now_ms;
	uv_mutex_unlock(&shared->mutex);
}

int64_t
shared_state_first_seen(struct shared_state *shared, const char *model,
    int64_t seconds)
{
	json_t *known;
	int64_t first = seconds;

	uv_mutex_lock(&shared->mutex);
	if (json_object_size(shared->seen) >= SEEN_MAX)
		json_object_clear(shared->seen);
	known = json_object_get(shared->seen, model);
	if (known != NULL && json_integer_value(known) <= seconds)
		first = json_integer_value(known);
	else
		json_object_set_new(shared->seen, model,
		    json_integer((json_int_t)seconds));
	uv_mutex_unlock(&shared->mutex);
	return first;
}

void
shared_state_clear_lists(struct shared_state *shared)
{
	uv_mutex_lock(&shared->mutex);
	forget_lists(shared);
	uv_mutex_unlock(&shared->mutex);
}

void
shared_state_changed(struct shared_state *shared, const char *backend)
{
	uv_mutex_lock(&shared->mutex);
	forget_lists(shared);
	if (shared->changed_count < CHANGED_MAX)
		str_set(shared->changed[shared->changed_count++],
		    SCHEDULE_NAME_BYTES, backend);
	uv_mutex_unlock(&shared->mutex);
}

bool
shared_state_pop_changed(struct shared_state *shared,
    char backend[SCHEDULE_NAME_BYTES])
{
	bool changed;

	uv_mutex_lock(&shared->mutex);
	changed = shared->changed_count > 0;
	if (changed)
		memcpy(backend, shared->changed[--shared->changed_count],
		    SCHEDULE_NAME_BYTES);
	uv_mutex_unlock(&shared->mutex);
	return changed;
}

void
shared_state_end_pull(struct shared_state *shared, const char *backend,
    const char *model, enum pull_error error)
{
	struct finding_row row = { .class = FAULT_PULL_FAILED,
		.last = clock_ms(CLOCK_MONOTONIC) };
	struct finding_row *newest = &shared->pulls[PULLS_MAX - 1];

	str_set(row.backend, sizeof(row.backend), backend);
	model_name_shorten(row.model, model);
	str_set(row.error.name, sizeof(row.error.name),
	    pull_error_get(error)->name);
	uv_mutex_lock(&shared->mutex);
	/* The core recognizes a new row by its time. */
	row.last = MAX(row.last, newest->last + 1);
	memmove(shared->pulls, shared->pulls + 1,
	    sizeof(shared->pulls) - sizeof(row));
	*newest = row;
	uv_mutex_unlock(&shared->mutex);
}

void
shared_state_report_pulls(struct shared_state *shared,
    struct finding_list *list, int64_t now_ms)
{
	uv_mutex_lock(&shared->mutex);
	for (size_t i = 0; i < PULLS_MAX && list->count < FINDING_ROWS_MAX; i++)
		if (shared->pulls[i].last != 0 &&
		    now_ms - shared->pulls[i].last < PULLS_KEPT_MS)
			list->rows[list->count++] = shared->pulls[i];
	uv_mutex_unlock(&shared->mutex);
}
