#include <stdlib.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "lib/vec.h"
#include "replica/model_name.h"
#include "replica/name.h"
#include "schedule/avoid.h"
#include "schedule/routes.h"

#define CAPACITY_MIN 16

static uint64_t
hash_backend(const char *node, const char *name)
{
	return hash_mix(name_hash(node, strlen(node)) +
	    3 * name_hash(name, strlen(name)));
}

static uint64_t
hash_route(const struct backend *backend, const struct sched_model *model)
{
	return hash_mix(backend->id + model->id);
}

/* Recognize the commonest spelling of a name without normalizing it. */
static bool
omits_default_tag(const char *name, const char *full_name)
{
	size_t length = strlen(name);

	return strncmp(full_name, name, length) == 0 &&
	    strcmp(full_name + length, ":latest") == 0;
}

struct sched_model *
routes_model(const struct routes *routes, const char *name)
{
	uint64_t hash = name_hash_model(name);
	struct sched_model *model;
	size_t cursor = 0;

	while ((model = map_next(&routes->by_model, hash, &cursor)) != NULL)
		if (omits_default_tag(name, model->name) ||
		    model_name_same(model->name, name))
			break;
	return model;
}

struct backend *
routes_backend(const struct routes *routes, const char *node, const char *name)
{
	uint64_t hash = hash_backend(node, name);
	struct backend *backend;
	size_t cursor = 0;

	while ((backend = map_next(&routes->by_backend, hash, &cursor)) != NULL)
		if (strcmp(backend->name, name) == 0 &&
		    strcmp(backend->node, node) == 0)
			break;
	return backend;
}

struct sched_route *
routes_find(const struct routes *routes, const struct backend *backend,
    const struct sched_model *model)
{
	uint64_t hash = hash_route(backend, model);
	struct sched_route *route;
	size_t cursor = 0;

	while ((route = map_next(&routes->by_place, hash, &cursor)) != NULL)
		if (route->backend == backend && route->model == model)
			break;
	return route;
}

struct sched_route *
routes_named(const struct routes *routes, const char *node,
    const char *backend_name, const char *model_name)
{
	struct backend *backend = routes_backend(routes, node, backend_name);
	struct sched_model *model = routes_model(routes, model_name);

	return backend == NULL || model == NULL ? NULL :
	    routes_find(routes, backend, model);
}

/* Add a zeroed item to the list and the map.  Returns NULL if out of memory. */
static void *
add_item(struct sched_list *list, struct map *map, uint64_t hash, size_t size)
{
	void *item;

	if (vec_reserve(&list->at, &list->capacity,
	    MAX(list->count + 1, CAPACITY_MIN)) != 0 ||
	    (item = calloc(1, size)) == NULL)
		return NULL;
	if (map_add(map, hash, item) != 0) {
		free(item);
		return NULL;
	}
	list->at[list->count++] = item;
	return item;
}

struct backend *
routes_add_backend(struct routes *routes, const char *node, const char *name)
{
	struct backend *backend = routes_backend(routes, node, name);
	uint64_t hash = hash_backend(node, name);

	if (backend != NULL)
		return backend;
	backend = add_item(&routes->backends, &routes->by_backend, hash,
	    sizeof(*backend));
	if (backend == NULL)
		return NULL;
	str_set(backend->node, sizeof(backend->node), node);
	str_set(backend->name, sizeof(backend->name), name);
	backend->id = hash;
	backend->canary_ms = INT64_MIN;
	return backend;
}

struct sched_model *
routes_add_model(struct routes *routes, const char *name)
{
	struct sched_model *model = routes_model(routes, name);

	if (model != NULL)
		return model;
	model = add_item(&routes->models, &routes->by_model,
	    name_hash_model(name), sizeof(*model));
	if (model == NULL)
		return NULL;
	model_name_shorten(model->name, name);
	model->id = name_hash_model(name);
	queue_init(&model->queue);
	model->at = routes->models.count - 1;
	return model;
}

struct sched_route *
routes_add(struct routes *routes, struct backend *backend,
    struct sched_model *model)
{
	struct sched_route *route = routes_find(routes, backend, model);

	if (route != NULL)
		return route;
	route = add_item(&routes->routes, &routes->by_place,
	    hash_route(backend, model), sizeof(*route));
	if (route == NULL)
		return NULL;
	route->id = backend->id;
	route->backend = backend;
	route->model = model;
	route->healthy_until_ms = INT64_MAX;
	route->busy_ms = route->report.at_ms = route->stats.shared_ms =
	    INT64_MIN;
	route->server_limit = UINT16_MAX;
	limit_init(&route->limits, &backend->server, 0);
	slots_init(&route->slots);
	backend->used++;
	model->used++;
	return route;
}

static void
free_route(struct sched_route *route)
{
	route->backend->used--;
	route->model->used--;
	free(route->replica.model_id);
	free(route->blame);
	free(route->failure);
	free(route->stats.ttft);
	free(route->stats.tpot);
	free(route);
}

static void
free_model(struct sched_model *model)
{
	free(model->waits);
	free(model->firsts);
	free(model);
}

/* Rebuild the maps.  This cannot fail, because they have only shrunk. */
static void
rebuild_maps(struct routes *routes)
{
	struct backend *backend;
	struct sched_model *model;
	struct sched_route *route;
	size_t i;

	map_clear(&routes->by_backend);
	map_clear(&routes->by_model);
	map_clear(&routes->by_place);
	for (i = 0; i < routes->backends.count; i++) {
		backend = routes->backends.at[i];
		(void)map_add(&routes->by_backend, backend->id, backend);
	}
	for (i = 0; i < routes->models.count; i++) {
		model = routes->models.at[i];
		(void)map_add(&routes->by_model, name_hash_model(model->name),
		    model);
	}
	for (i = 0; i < routes->routes.count; i++) {
		route = routes->routes.at[i];
		(void)map_add(&routes->by_place,
		    hash_route(route->backend, route->model), route);
	}
}

void
routes_sweep(struct routes *routes)
{
	size_t i, before = routes->routes.count + routes->models.count +
	    routes->backends.count;
	struct backend *backend;
	struct sched_model *model;
	struct sched_route *route;

	for (i = routes->routes.count; i-- > 0;) {
		route = routes->routes.at[i];
		if (route->listed || route->in_flight > 0)
			continue;
		routes->routes.at[i] =
		    routes->routes.at[--routes->routes.count];
		free_route(route);
	}
	for (i = routes->models.count; i-- > 0;) {
		model = routes->models.at[i];
		if (model->used > 0 || model->is_waiting)
			continue;
		routes->models.at[i] =
		    routes->models.at[--routes->models.count];
		free_model(model);
	}
	for (i = routes->backends.count; i-- > 0;) {
		backend = routes->backends.at[i];
		if (backend->used > 0 || backend->listed)
			continue;
		routes->backends.at[i] =
		    routes->backends.at[--routes->backends.count];
		free(backend);
	}
	if (before != routes->routes.count + routes->models.count +
	    routes->backends.count)
		rebuild_maps(routes);
}

void
routes_free(struct routes *routes)
{
	size_t i;

	for (i = 0; i < routes->routes.count; i++)
		free_route(routes->routes.at[i]);
	for (i = 0; i < routes->models.count; i++)
		free_model(routes->models.at[i]);
	for (i = 0; i < routes->backends.count; i++)
		free(routes->backends.at[i]);
	free(routes->routes.at);
	free(routes->models.at);
	free(routes->backends.at);
	free(routes->order);
	free(routes->rows);
	map_free(&routes->by_backend);
	map_free(&routes->by_model);
	map_free(&routes->by_place);
	memset(routes, 0, sizeof(*routes));
}
