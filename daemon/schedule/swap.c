/*
 * Decide where a model may be loaded if that evicts another.
 *
 * Ollama evicts its least recently used idle model.  If it has none, it blocks
 * new requests until a model is idle.  A swap therefore goes to the backend
 * whose idle model is in the least demand, and waits while only models in
 * greater demand could be evicted.  This leaves the popular models in place,
 * and lets the others take turns and serve their requests in batches.
 */
#include <math.h>

#include "schedule/internal.h"

#define DEMAND_MS	30000.0f	/* time constant of the demand */
#define REPORT_MS	1500	/* the table may show a load this late */
/* A further replica needs this many times the demand of the one it evicts. */
#define MARGIN		2
/* The demand for a model without a replica grows by this factor as it waits. */
#define URGENCY		8
/* The share of the queue time after which a busy model may be evicted. */
#define FORCE_AFTER	0.67f

/* Return the recent requests for each of that many replicas. */
static float
demand_for(const struct sched_model *model, uint32_t replicas, int64_t now_ms)
{
	return model->demand / (float)MAX(1, replicas) *
	    expf((float)(model->asked_ms - now_ms) / DEMAND_MS);
}

void
swap_asked(struct sched_model *model, int64_t now_ms)
{
	model->demand = demand_for(model, 1, now_ms) + 1;
}

void
swap_given(struct sched_route *route, int64_t now_ms)
{
	route->used_ms = now_ms;
	if (route->loaded || route->cloud || route->bytes == 0)
		return;
	route->pending = route->backend->loading = true;
	route->backend->evicts |= route->crowded;
}

void
swap_review(struct routes *routes, int64_t now_ms)
{
	struct sched_route *route;
	struct backend *backend;
	size_t i;

	for (i = 0; i < routes->backends.count; i++) {
		backend = routes->backends.at[i];
		backend->loading = false;
		backend->most_bytes = fmax(backend->most_bytes,
		    backend->loaded_bytes);
	}
	for (i = 0; i < routes->routes.count; i++) {
		route = routes->routes.at[i];
		backend = route->backend;
		route->pending &= !route->loaded && (route->silence.owed > 0 ||
		    now_ms - route->used_ms < REPORT_MS);
		backend->loading |= route->pending;
		route->crowded |= !route->loaded && backend->evicts &&
		    backend->loaded_bytes + route->bytes > backend->most_bytes;
		route->fits &= !route->crowded;
	}
}

/* Return the route that a load would evict, or NULL if all are in use. */
static const struct sched_route *
find_victim(const struct backend *backend)
{
	const struct sched_route *route, *victim = NULL;

	for (route = backend->first_loaded; route != NULL;
	    route = route->next_loaded)
		if (route->in_flight + route->others == 0 &&
		    (victim == NULL || route->used_ms < victim->used_ms))
			victim = route;
	return victim;
}

size_t
swap_choose(struct candidate *candidates, size_t count, bool first,
    float waited, int64_t now_ms)
{
	const struct sched_route *route = candidates[0].route, *victim;
	const struct backend *backend;
	struct candidate best = { 0 };
	float loss, least = INFINITY, gain = demand_for(route->model,
	    route->model->loaded + 1, now_ms) *
	    (first ? 1 + URGENCY * waited : 1.0f / MARGIN);
	bool forced = first && waited >= FORCE_AFTER;
	size_t i, kept = 0;

	/* A swap that is under way will leave an idle model soon. */
	for (i = 0; i < count; i++)
		forced &= !candidates[i].route->backend->loading;
	for (i = 0; i < count; i++) {
		route = candidates[i].route;
		backend = route->backend;
		if (candidates[i].loading || (!route->crowded &&
		    !(backend->loading && backend->evicts))) {
			candidates[kept++] = candidates[i];
			continue;
		}
		victim = find_victim(backend);
		loss = victim == NULL ? 1e6f * backend->server.in_flight :
		    demand_for(victim->model, victim->model->loaded, now_ms);
		if (backend->loading || loss >= least ||
		    (route->leaving && !first) || (!forced && loss > gain &&
		    !(first && backend->server.in_flight == 0)))
			continue;
		least = loss;
		best = candidates[i];
		best.fits = !first;
	}
	if (best.route != NULL)
		candidates[kept++] = best;
	return kept;
}
