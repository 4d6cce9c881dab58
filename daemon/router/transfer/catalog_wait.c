#include "lib/str.h"
#include "router/transfer/catalog_wait.h"

#include <stdlib.h>
#include <string.h>

#include <uv.h>

#include "router/catalog/catalog.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "schedule/model_name.h"

#define POLL_MS		100

struct catalog_wait {
	uv_timer_t		 timer;		/* must be first */
	struct worker		*worker;
	void			(*done)(void *context);
	void			*context;
	char			 model[SCHEDULE_MODEL_BYTES];
	bool			 present;
	uint64_t		 rounds;	/* polls remaining */
	size_t			 count;
	struct backend_ref	 targets[];
};

static void
on_closed(uv_handle_t *handle)
{
	free(handle);
}

void
catalog_wait_stop(struct catalog_wait *catalog_wait)
{
	uv_close((uv_handle_t *)&catalog_wait->timer, on_closed);
}

static bool
targets_match(const struct catalog_wait *catalog_wait,
    const struct catalog *catalog, const bool *owners)
{
	const struct backend_ref *target;
	size_t i, k;

	for (i = 0; i < catalog_wait->count; i++)
		for (k = 0; k < catalog->backend_count; k++) {
			target = &catalog->backends[k].target;
			if (catalog->backends[k].responsive &&
			    owners[k] != catalog_wait->present &&
			    strcmp(target->node,
			    catalog_wait->targets[i].node) == 0 &&
			    strcmp(target->backend,
			    catalog_wait->targets[i].backend) == 0)
				return false;
		}
	return true;
}

/* Exclude the backends that have deleted the model but still have it loaded. */
static void
exclude_memory_only(const struct catalog_wait *catalog_wait,
    const struct catalog *catalog, bool *owners)
{
	const struct catalog_model *copy = catalog->models;
	size_t i;

	for (i = 0; i < catalog->model_count; i++, copy++)
		if (copy->memory_only && model_name_same(copy->name,
		    catalog_wait->model))
			owners[copy->backend] = false;
}

static bool
is_change_visible(const struct catalog_wait *catalog_wait)
{
	const struct router *router = catalog_wait->worker->router;
	struct catalog catalog = { 0 };
	bool *owners, known = false;

	if (shared_state_catalog(router->shared, &catalog) != 0)
		return false;
	owners = calloc(catalog.backend_count + 1, sizeof(*owners));
	if (owners != NULL) {
		catalog_owners(&catalog, catalog_wait->model, SCHEDULE_ANY,
		    owners);
		exclude_memory_only(catalog_wait, &catalog, owners);
		known = targets_match(catalog_wait, &catalog, owners);
	}
	free(owners);
	catalog_free(&catalog);
	return known;
}

static void
on_timer(uv_timer_t *timer)
{
	struct catalog_wait *catalog_wait = (struct catalog_wait *)timer;

	if (--catalog_wait->rounds > 0 && !is_change_visible(catalog_wait))
		return;
	catalog_wait_stop(catalog_wait);
	catalog_wait->done(catalog_wait->context);
}

struct catalog_wait *
catalog_wait_start(struct worker *worker, const char *model, bool present,
    uint64_t timeout_ms, const struct backend_ref *targets, size_t count,
    void (*done)(void *context), void *context)
{
	struct catalog_wait *catalog_wait = calloc(1, sizeof(*catalog_wait) +
	    count * sizeof(targets[0]));
	size_t i;

	if (catalog_wait == NULL)
		return NULL;
	catalog_wait->worker = worker;
	catalog_wait->present = present;
	catalog_wait->rounds = timeout_ms / POLL_MS;
	catalog_wait->done = done;
	catalog_wait->context = context;
	catalog_wait->count = count;
	memcpy(catalog_wait->targets, targets, count * sizeof(targets[0]));
	str_copy(catalog_wait->model, sizeof(catalog_wait->model), model);
	for (i = 0; i < count; i++)
		if (strcmp(targets[i].node, worker->router->node) == 0)
			shared_state_changed(worker->router->shared,
			    targets[i].backend);
	uv_timer_init(&worker->loop, &catalog_wait->timer);
	uv_timer_start(&catalog_wait->timer, on_timer, POLL_MS, POLL_MS);
	return catalog_wait;
}
