/*
 * Decide how many requests an Ollama gets beyond its limit.
 *
 * Ollama prepares a request before it waits for a slot, so a few waiting
 * requests keep the slot busy; see slots_backlog().
 *
 * Ollama also evicts a model as soon as it has no request for it.  Without a
 * backlog, two models that do not fit together would take turns after every
 * request, although clients that connect directly keep one of them loaded.
 */
#include "schedule/internal.h"

/* Requests that keep a model in use while another one waits to be loaded. */
#define RIVAL_BACKLOG	3
/* Changes of the context size that show requests with different options. */
#define RELOADS_MIN	2
/* Time for released requests to reach the server's scheduler. */
#define RELEASE_MS	250

static bool
is_in_use(const struct sched_route *route)
{
	return route->in_flight + route->others > 0;
}

void
backlog_add_cold(struct sched_route *route)
{
	if (route->memory.listed_cold || route->loaded ||
	    (route->kind != SCHEDULE_OLLAMA && route->memory.models_max == 0) ||
	    route->replica.cloud)
		return;
	route->memory.listed_cold = true;
	route->memory.next_cold = route->backend->first_cold;
	route->backend->first_cold = route;
}

void
backlog_list_cold(struct sched_route *route)
{
	if (is_in_use(route) || eviction_has_load(route))
		backlog_add_cold(route);
}

void
backlog_first_given(struct sched_route *route)
{
	struct sched_route *other;

	backlog_list_cold(route);
	if (route->backend->server.models < 2)
		return;
	for (other = route->backend->first_loaded; other != NULL;
	    other = other->memory.next_loaded)
		other->model->wake_ms = INT64_MIN;
	for (other = route->backend->first_cold; other != NULL;
	    other = other->memory.next_cold)
		other->model->wake_ms = INT64_MIN;
}

void
backlog_note_context(struct sched_route *route)
{
	struct route_memory *memory = &route->memory;
	uint32_t context = route->replica.context;

	if (!is_in_use(route) && route->model->queue.count == 0)
		memory->reloads = 0;
	else if (context != 0 && memory->context != 0 &&
	    context != memory->context && memory->reloads < RELOADS_MIN)
		memory->reloads++;
	if (context != 0)
		memory->context = context;
}

/*
 * The table may be late in showing which model is loaded.  If the one that is
 * not has other replicas, swap.c has decided to load it here.
 */
bool
backlog_has_rival(const struct sched_route *route)
{
	const struct sched_route *other;

	for (other = route->backend->first_cold; other != NULL;
	    other = other->memory.next_cold)
		if (other != route && is_in_use(other) &&
		    other->model->count == 1)
			return true;
	if (!route->memory.listed_cold || route->model->count > 1)
		return false;
	for (other = route->backend->first_loaded; other != NULL;
	    other = other->memory.next_loaded)
		if (is_in_use(other))
			return true;
	return false;
}

static bool
is_releasing(const struct backend *backend, int64_t now_ms)
{
	return backend->released_ms != 0 &&
	    now_ms < backend->released_ms + RELEASE_MS;
}

bool
backlog_defers_load(const struct sched_route *route, int64_t now_ms)
{
	struct backend *backend = route->backend;
	const struct sched_route *other;

	if (is_in_use(route) || route->model->count > 1 || backend->slots > 0 ||
	    !rule_is_on(RULE_KEEP_LOADED))
		return false;
	if (is_releasing(backend, now_ms))
		return now_ms < backend->released_ms;
	for (other = backend->first_loaded; other != NULL;
	    other = other->memory.next_loaded)
		if (other->model->queue.count > 0 && other->model->count == 1) {
			other->model->wake_ms = INT64_MIN;
			backend->released_ms = now_ms + RELEASE_MS;
		}
	return now_ms < backend->released_ms;
}

/* A limit that is configured or that the server enforces is exact. */
bool
backlog_is_possible(const struct sched_route *route)
{
	return route->kind == SCHEDULE_OLLAMA && route->backend->slots == 0 &&
	    route->limited_by != DROVER_LIMIT_TARGET &&
	    route->limited_by != DROVER_LIMIT_REFUSALS;
}

unsigned int
backlog_allowed(const struct sched_route *route, int64_t now_ms)
{
	bool has_rival = backlog_has_rival(route);
	unsigned int backlog = 0;

	if (!backlog_is_possible(route))
		return 0;
	if (rule_is_on(RULE_BACKLOG))
		backlog = slots_backlog(&route->slots);
	if (!rule_is_on(RULE_KEEP_LOADED))
		return backlog;
	/* In these cases, Ollama can only group the requests that it has. */
	if (route->model->count == 1 && (route->memory.reloads == RELOADS_MIN ||
	    (route->backend->loader.in_order && has_rival) ||
	    is_releasing(route->backend, now_ms)))
		return LIMIT_MAX - route->limit;
	/* After a keep_alive of zero, any pause unloads the model too. */
	if (has_rival || route->memory.eviction.batch.unloads)
		backlog += RIVAL_BACKLOG;
	return backlog;
}
