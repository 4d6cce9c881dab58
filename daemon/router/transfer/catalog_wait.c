#include "lib/str.h"
#include "router/transfer/catalog_wait.h"

#include <stdlib.h>
#include <string.h>

#include <uv.h>

#include "router/catalog/catalog.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "schedule/model_name.h"

#define LOOK_MS		100

struct await {
	uv_timer_t		 timer;		/* must be first */
	struct worker		*worker;
	void			(*done)(void *context);
	void			*context;
	char			 model[SCHEDULE_MODEL_BYTES];
	bool			 there;
	uint64_t		 looks;		/* polls remaining */
	size_t			 count;
	struct ask_target	 targets[];
};

static void
on_closed(uv_handle_t *handle)
{
	free(handle);
}

void
catalog_wait_stop(struct await *await)
{
	uv_close((uv_handle_t *)&await->timer, on_closed);
}

static bool
targets_match(const struct await *await, const struct catalog *catalog,
    const bool *owners)
{
	const struct ask_target *target;
	size_t i, k;

	for (i = 0; i < await->count; i++)
		for (k = 0; k < catalog->backend_count; k++) {
			target = &catalog->backends[k].target;
			if (catalog->backends[k].answers &&
			    owners[k] != await->there &&
			    strcmp(target->node, await->targets[i].node) ==
			    0 && strcmp(target->backend,
			    await->targets[i].backend) == 0)
				return false;
		}
	return true;
}

/* A deleted model that is still in memory counts as absent. */
static void
forget_lingering(const struct await *await, const struct catalog *catalog,
    bool *owners)
{
	const struct catalog_model *copy = catalog->models;
	size_t i;

	for (i = 0; i < catalog->model_count; i++, copy++)
		if (copy->lingers && model_name_same(copy->name, await->model))
			owners[copy->backend] = false;
}

static bool
is_change_visible(const struct await *await)
{
	const struct router *router = await->worker->router;
	struct catalog catalog = { 0 };
	bool *owners, known = false;

	if (shared_state_catalog(router->handlers, &catalog) != 0)
		return false;
	owners = calloc(catalog.backend_count + 1, sizeof(*owners));
	if (owners != NULL) {
		catalog_owners(&catalog, await->model, SCHEDULE_ANY, owners);
		forget_lingering(await, &catalog, owners);
		known = targets_match(await, &catalog, owners);
	}
	free(owners);
	catalog_free(&catalog);
	return known;
}

static void
on_timer(uv_timer_t *timer)
{
	struct await *await = (struct await *)timer;

	if (--await->looks > 0 && !is_change_visible(await))
		return;
	catalog_wait_stop(await);
	await->done(await->context);
}

struct await *
catalog_wait_start(struct worker *worker, const char *model, bool there,
    uint64_t patience_ms, const struct ask_target *targets, size_t count,
    void (*done)(void *context), void *context)
{
	struct await *await = calloc(1, sizeof(*await) +
	    count * sizeof(targets[0]));
	size_t i;

	if (await == NULL)
		return NULL;
	await->worker = worker;
	await->there = there;
	await->looks = patience_ms / LOOK_MS;
	await->done = done;
	await->context = context;
	await->count = count;
	memcpy(await->targets, targets, count * sizeof(targets[0]));
	str_copy(await->model, sizeof(await->model), model);
	for (i = 0; i < count; i++)
		if (strcmp(targets[i].node, worker->router->node) == 0)
			shared_state_changed(worker->router->handlers,
			    targets[i].backend);
	uv_timer_init(&worker->loop, &await->timer);
	uv_timer_start(&await->timer, on_timer, LOOK_MS, LOOK_MS);
	return await;
}
