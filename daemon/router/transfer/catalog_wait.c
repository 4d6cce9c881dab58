#include "router/transfer/pull.h"

#include <stdlib.h>
#include <string.h>

#include <uv.h>

#include "lib/str.h"
#include "replica/model_name.h"
#include "router/catalog/catalog.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"

/* The first polling interval, which then grows with the time spent. */
#define POLL_MS		5
#define TIMEOUT_MS	20000

struct catalog_wait {
	uv_timer_t		 timer;		/* must be first */
	struct worker		*worker;
	void			(*done)(void *context);
	void			*context;
	char			 model[SCHEDULE_MODEL_BYTES];
	bool			 present;
	uint64_t		 begun_ms;
	size_t			 count;
	struct backend_ref	 targets[];
};

void
catalog_wait_stop(struct catalog_wait *catalog_wait)
{
	uv_close((uv_handle_t *)&catalog_wait->timer, worker_free_handle);
}

/* A deleted model that is still in memory does not count. */
static bool
is_stored(const struct catalog *catalog, size_t backend, const char *model)
{
	const struct catalog_model *copy = catalog->models;

	for (; copy < catalog->models + catalog->model_count; copy++)
		if (copy->backend == backend && copy->transfer[0] == '\0' &&
		    !copy->memory_only && model_name_same(copy->name, model))
			return true;
	return false;
}

static bool
is_change_visible(const struct catalog_wait *wait)
{
	struct catalog catalog = { 0 };
	const struct catalog_backend *backend;
	bool visible = shared_state_catalog(wait->worker->router->shared,
	    &catalog) == 0;
	size_t i;

	for (i = 0; visible && i < wait->count; i++) {
		backend = catalog_find_target(&catalog, &wait->targets[i]);
		visible = backend == NULL || !backend->responsive ||
		    is_stored(&catalog, (size_t)(backend - catalog.backends),
		    wait->model) == wait->present;
	}
	catalog_free(&catalog);
	return visible;
}

static void
on_timer(uv_timer_t *timer)
{
	struct catalog_wait *catalog_wait = (struct catalog_wait *)timer;
	uint64_t spent_ms = uv_now(timer->loop) - catalog_wait->begun_ms;

	/* The main thread notifies the core and reads the new catalog. */
	(void)uv_async_send(&catalog_wait->worker->router->idle.wakeup);
	uv_timer_start(timer, on_timer, POLL_MS + spent_ms / 10, 0);
	if (spent_ms < TIMEOUT_MS && !is_change_visible(catalog_wait))
		return;
	catalog_wait_stop(catalog_wait);
	catalog_wait->done(catalog_wait->context);
}

struct catalog_wait *
catalog_wait_start(struct worker *worker, const char *model, bool present,
    const struct backend_ref *targets, size_t count,
    void (*done)(void *context), void *context)
{
	struct catalog_wait *catalog_wait = calloc(1, sizeof(*catalog_wait) +
	    count * sizeof(targets[0]));
	size_t i;

	if (catalog_wait == NULL)
		return NULL;
	catalog_wait->worker = worker;
	catalog_wait->present = present;
	catalog_wait->begun_ms = uv_now(&worker->loop);
	catalog_wait->done = done;
	catalog_wait->context = context;
	catalog_wait->count = count;
	memcpy(catalog_wait->targets, targets, count * sizeof(targets[0]));
	str_set(catalog_wait->model, sizeof(catalog_wait->model), model);
	for (i = 0; i < count; i++)
		if (strcmp(targets[i].node, worker->router->node) == 0)
			shared_state_changed(worker->router->shared,
			    targets[i].backend);
	uv_timer_init(&worker->loop, &catalog_wait->timer);
	uv_timer_start(&catalog_wait->timer, on_timer, 0, 0);
	return catalog_wait;
}
