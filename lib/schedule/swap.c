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
/* A further replica needs this many times the demand of the one it evicts. */
#define MARGIN		2
/* The demand for a model without a replica grows by this factor as it waits. */
#define URGENCY		8
/* The share of the queue time after which a busy model may be evicted. */
#define FORCE_AFTER	0.67f
/* The same for a load that only might evict a busy model. */
#define RISK_AFTER	0.1f
/* The table shows a load on an idle backend within this time. */
#define IDLE_REPORT_MS	12000
/* The cost of each request on a backend without an idle model. */
#define BUSY_LOSS	1e6f

/* Return the recent requests for each of that many replicas. */
static float
demand_for(const struct sched_model *model, uint32_t replicas, int64_t now_ms)
{
	return model->demand / (float)MAX(1, replicas) *
	    expf((float)(model->requested_ms - now_ms) / DEMAND_MS);
}

void
swap_asked(struct sched_model *model, int64_t now_ms)
{
	model->demand = demand_for(model, 1, now_ms) + 1;
}

/* Return the route that a load would evict, or NULL if all are in use. */
static struct sched_route *
find_victim(const struct backend *backend)
{
	struct sched_route *route, *victim = NULL;

	for (route = backend->first_loaded; route != NULL;
	    route = route->memory.next_loaded)
		if (route->in_flight + route->others == 0 && (victim == NULL ||
		    route->memory.used_ms < victim->memory.used_ms))
			victim = route;
	return victim;
}

/* Return whether loading would exceed the most that the backend has held. */
static bool
would_overflow(const struct sched_route *route)
{
	return route->backend->loaded_bytes + route->memory.bytes >
	    route->backend->most_bytes;
}

void
swap_review(struct routes *routes)
{
	struct sched_route *route;
	struct backend *backend;
	size_t i;

	for (i = 0; i < routes->backends.count; i++) {
		backend = routes->backends.at[i];
		backend->most_bytes = fmax(backend->most_bytes,
		    backend->listed_bytes);
		backend->first_loaded = backend->first_cold = NULL;
		backend->loading = 0;
		backend->loaded_bytes = 0;
	}
	for (i = 0; i < routes->routes.count; i++) {
		route = routes->routes.at[i];
		backend = route->backend;
		backend->loading += route->memory.pending;
		route->memory.listed_cold = false;
		backlog_list_cold(route);
		if (!route->listed || !route->loaded)
			continue;
		route->memory.next_loaded = backend->first_loaded;
		backend->first_loaded = route;
		backend->loaded_bytes += route->memory.bytes;
	}
	for (i = 0; i < routes->routes.count; i++) {
		route = routes->routes.at[i];
		backend = route->backend;
		route->crowded |= backend->evicts && would_overflow(route);
		route->crowded &= !route->loaded;
		route->fits &= !route->crowded;
	}
	for (i = 0; i < routes->backends.count; i++)
		eviction_review(routes->backends.at[i]);
}

static void
assume_loaded(struct sched_route *route, bool loaded, int64_t now_ms)
{
	route->memory.unloads += !loaded;
	route->loaded = loaded;
	route->crowded = !loaded;
	route->memory.assumed_ms = now_ms + SWAP_REPORT_MS;
}

static bool
any_backend_evicts(const struct sched_model *model)
{
	uint32_t i;

	for (i = 0; i < model->count; i++)
		if (model->routes[i]->backend->evicts)
			return true;
	return false;
}

void
swap_given(struct sched_route *route, int64_t now_ms)
{
	route->memory.used_ms = now_ms;
	if (route->loaded || route->memory.pending || route->replica.cloud ||
	    route->memory.bytes == 0 || route->model->count == 1)
		return;
	route->memory.pending = true;
	route->backend->loading++;
	route->backend->loaded_ms = now_ms;
	route->backend->evicts |= route->crowded;
	route->backend->load_is_risky = would_overflow(route) &&
	    any_backend_evicts(route->model);
	route->memory.may_evict = route->backend->evicts;
}

void
swap_ended(struct routes *routes, struct sched_route *route, bool loaded,
    int64_t now_ms)
{
	struct sched_route *victim;

	if (!route->memory.pending)
		return;
	route->memory.pending = false;
	route->backend->loading--;
	route->backend->loaded_ms = now_ms;
	if (!loaded || route->loaded || !route->memory.may_evict)
		return;
	victim = find_victim(route->backend);
	/* Without a victim, the total would count as fitting. */
	if (would_overflow(route)) {
		if (victim == NULL)
			return;
		assume_loaded(victim, false, now_ms);
	}
	assume_loaded(route, true, now_ms);
	routes_rearrange(routes);
}

void
schedule_load_continues(struct schedule *schedule, const char *node,
    const char *backend, const char *model, int64_t now_ms)
{
	struct sched_route *route = routes_named(&schedule->routes, node,
	    backend, model);

	now_ms = schedule_now(schedule, now_ms);
	if (route != NULL && route->replica.awaited_ms > now_ms)
		route->replica.awaited_ms = now_ms + SWAP_AWAIT_MS;
}

void
schedule_load_ended(struct schedule *schedule, const char *node,
    const char *backend_name, const char *model, bool loaded, int64_t now_ms)
{
	struct routes *routes = &schedule->routes;
	struct sched_route *route = routes_named(routes, node, backend_name,
	    model);

	if (route == NULL)
		return;
	swap_ended(routes, route, loaded, schedule_now(schedule, now_ms));
	if (route->loaded)
		route->memory.loads_ms = 0;
	route->replica.awaited_ms = MIN(route->replica.awaited_ms,
	    schedule->now_ms + (loaded ? IDLE_REPORT_MS : 0));
}

void
schedule_set_models_max(struct schedule *schedule, const char *node,
    const char *backend, const char *model, uint16_t max)
{
	struct routes *routes = &schedule->routes;
	struct sched_route *route = routes_named(routes, node, backend, model);

	if (route == NULL)
		return;
	route->backend->loader.has_max = true;
	route->backend->loader.models_max = max;
	for (size_t i = 0; i < routes->routes.count; i++) {
		struct sched_route *other = routes->routes.at[i];

		if (other->backend == route->backend)
			other->memory.models_max = max;
	}
}

static bool
needs_swap(const struct candidate *candidate)
{
	const struct sched_route *route = candidate->route;

	return !candidate->loading &&
	    ((route->crowded && would_overflow(route)) ||
	    (route->backend->loading > 0 && route->backend->evicts));
}

/* Return the demand for the model that a load would evict. */
static float
eviction_loss(const struct backend *backend, int64_t now_ms)
{
	const struct sched_route *victim = find_victim(backend);

	if (victim == NULL)
		return BUSY_LOSS * backend->server.in_flight;
	return demand_for(victim->model, victim->model->loaded, now_ms);
}

/*
 * Return the loss if the model turns out not to fit beside a backend's only
 * model.  A backend with several evicts the least recently used, which costs
 * little.
 */
static float
possible_loss(const struct sched_route *route, int64_t now_ms)
{
	const struct sched_route *loaded = route->backend->first_loaded;

	if (loaded == NULL || loaded->memory.next_loaded != NULL ||
	    !would_overflow(route))
		return 0;
	return eviction_loss(route->backend, now_ms);
}

/*
 * Only a load shows whether a backend can hold more than it ever has.  Remove
 * the candidates on which that test could cost much more than on another.  If
 * a swap is possible now or soon, remove all whose models are busy.
 */
static size_t
drop_risky(struct candidate *candidates, size_t count, bool can_swap,
    int64_t now_ms)
{
	float tolerated = can_swap ? BUSY_LOSS / 2 : INFINITY;
	const struct sched_route *route;
	size_t i, kept = 0;

	for (i = 0; i < count; i++)
		if (candidates[i].fits)
			tolerated = fminf(tolerated, 1 + MARGIN *
			    possible_loss(candidates[i].route, now_ms));
	for (i = 0; i < count; i++) {
		route = candidates[i].route;
		if (possible_loss(route, now_ms) <= tolerated ||
		    (route->same_zone && route->model->rule->zone))
			candidates[kept++] = candidates[i];
	}
	return kept;
}

size_t
swap_choose(struct candidate *candidates, size_t count, bool first,
    float waited, int64_t now_ms)
{
	const struct sched_route *route = candidates[0].route;
	const struct backend *backend;
	struct candidate best = { 0 };
	float loss, min = INFINITY, gain = demand_for(route->model,
	    route->model->loaded + 1, now_ms) *
	    (first ? 1 + URGENCY * waited : 1.0f / MARGIN);
	bool forced = first && waited >= FORCE_AFTER, worthwhile, can_swap;
	size_t i, kept = 0;

	/* A swap that is under way will leave an idle model soon. */
	for (i = 0; i < count; i++)
		forced &= candidates[i].route->backend->loading == 0;
	for (i = 0; i < count; i++) {
		if (!needs_swap(&candidates[i])) {
			candidates[kept++] = candidates[i];
			continue;
		}
		route = candidates[i].route;
		backend = route->backend;
		if (backend->loading > 0 || (route->memory.leaving && !first))
			continue;
		loss = eviction_loss(backend, now_ms);
		/* An idle backend always accepts a model's first replica. */
		worthwhile = forced || gain >= loss ||
		    (first && backend->server.in_flight == 0);
		if (!worthwhile || loss >= min)
			continue;
		min = loss;
		best = candidates[i];
		best.fits = !first;
	}
	can_swap = best.route != NULL || (kept < count && waited < RISK_AFTER);
	if (first && rule_is_on(RULE_SPARE_BUSY_MODEL))
		kept = drop_risky(candidates, kept, can_swap, now_ms);
	if (best.route != NULL)
		candidates[kept++] = best;
	return kept;
}
