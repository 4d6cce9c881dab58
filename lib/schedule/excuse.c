#include "schedule/excuse.h"

#include "lib/hash.h"
#include "schedule/internal.h"

static uint64_t
source_of(const struct ticket *ticket)
{
	return hash_mix(ticket->caller ^ hash_mix(ticket->report.shape));
}

static bool
contains(const uint64_t *list, uint32_t count, uint64_t value)
{
	for (uint32_t i = 0; i < count; i++)
		if (list[i] == value)
			return true;
	return false;
}

static bool
has_series(const struct excuse *excuse, int64_t now_ms)
{
	return excuse->source_count > 0 && now_ms - excuse->last_ms < EXCUSE_MS;
}

static bool
has_failed(const struct excuse *excuse, const struct ticket *ticket,
    int64_t now_ms)
{
	return has_series(excuse, now_ms) && contains(excuse->sources,
	    MIN(excuse->source_count, EXCUSE_SOURCES), source_of(ticket));
}

static void
add_failure(struct excuse *excuse, const struct ticket *ticket, int64_t now_ms)
{
	if (!has_series(excuse, now_ms))
		*excuse = (struct excuse){ .first_ms = now_ms };
	if (!has_failed(excuse, ticket, now_ms))
		excuse->sources[excuse->source_count++ % EXCUSE_SOURCES] =
		    source_of(ticket);
	if (excuse->caller_count < EXCUSE_CALLERS &&
	    !contains(excuse->callers, excuse->caller_count, ticket->caller))
		excuse->callers[excuse->caller_count++] = ticket->caller;
	excuse->last_ms = now_ms;
}

static bool
is_working(const struct sched_route *route, int64_t now_ms)
{
	int64_t valid_ms = route->stats.excuse.completed_ms;

	/* A canary never tests a model that is not loaded. */
	if (route->loaded)
		valid_ms = MAX(route->backend->canary_ms, valid_ms);
	return !route->unhealthy && valid_ms > route->stats.excuse.first_ms &&
	    now_ms - valid_ms < EXCUSE_MS;
}

/* Return whether an open breaker would lead such requests to a better route. */
static bool
has_alternative(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct sched_model *model = route->model;
	const struct sched_route *other;

	for (uint32_t i = 0; i < model->count; i++) {
		other = model->routes[i];
		if (other != route && other->in_service && !other->draining &&
		    !other->asleep && (other->kind & ticket->kinds) != 0 &&
		    route_avoidance(other, now_ms) == 0 &&
		    !has_failed(&other->stats.excuse, ticket, now_ms))
			return true;
	}
	return false;
}

bool
excuse_failure(struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	add_failure(&route->stats.excuse, ticket, now_ms);
	if (route->breaker.open || !is_working(route, now_ms) ||
	    route->stats.excuse.caller_count == EXCUSE_CALLERS ||
	    has_alternative(route, ticket, now_ms))
		return false;
	/* Failing requests would keep a recovering route at a low limit. */
	breaker_reset(&route->breaker, now_ms);
	return true;
}

void
excuse_forget(struct sched_route *route)
{
	route->stats.excuse.source_count = 0;
}

bool
excuse_passes_breaker(const struct sched_route *route,
    const struct ticket *ticket, int64_t now_ms)
{
	const struct excuse *excuse = &route->stats.excuse;

	return route->breaker.open && !route->unhealthy &&
	    ticket->report.shape != 0 && has_series(excuse, now_ms) &&
	    excuse->caller_count < EXCUSE_CALLERS &&
	    !has_failed(excuse, ticket, now_ms) &&
	    !has_alternative(route, ticket, now_ms);
}
