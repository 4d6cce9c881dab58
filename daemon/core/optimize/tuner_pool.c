/* Reads the state of a backend and its peers from the published rows. */
#include <math.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/policies.h"
#include "core/optimize/tuner_parts.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "rules/fault.h"
#include "rules/rollback.h"

const struct drover_model_row *
tuner_find_replica(const struct tuner *tuner, const char *target,
    const char *model)
{
	const struct service *service = healer_get_service(tuner->healer,
	    tuner->shared);
	const struct service_backend *backend = service_backend(service,
	    target);
	const struct drover_model_row *copy;
	size_t i;

	for (i = 0; backend != NULL &&
	    (copy = service_copy(service, backend, i)) != NULL; i++)
		if (copy->state == DROVER_MODEL_STATE_LOADED &&
		    model_name_same(copy->name, model))
			return copy;
	return NULL;
}

void
tuner_choose_model(const struct tuner *tuner, const char *target,
    char model[MODEL_NAME_BYTES])
{
	const struct drover_route_row *route;
	char of[TARGET_BYTES];
	double max = 0;

	model[0] = '\0';
	TABLE_IMAGE_EACH(route, tuner->tables.routes) {
		target_of_backend(of, route->node, route->backend);
		if (strcmp(of, target) != 0 || !(route->requests > max) ||
		    tuner_find_replica(tuner, target, route->model) == NULL)
			continue;
		max = route->requests;
		model_name_shorten(model, route->model);
	}
}

/* Return true if the backend or its node has a fault other than saturation. */
static bool
has_fault(const struct cluster_state *shared,
    const struct service_backend *backend)
{
	const struct row_fault *fault;

	STATE_EACH(fault, shared, FAULT)
		if (fault_is_live(fault->state) && fault->end_ms == 0 &&
		    fault->state != FAULT_STATE_SUSPECTED &&
		    fault->class != FAULT_CAP_SATURATED &&
		    fault->class != FAULT_TUNE_TRIAL &&
		    fault->severity >= DROVER_SEVERITY_MINOR &&
		    (strcmp(fault->target, backend->target) == 0 ||
		    strcmp(fault->target, backend->row->node) == 0))
			return true;
	return false;
}

/* Include suspected faults, because they stay suspected while a plan acts. */
static bool
is_broken(const struct service_backend *backend)
{
	return verdict_of_backend(backend->indexed) & (VERDICT_DOWN |
	    VERDICT_STUCK | VERDICT_MAYBE_STUCK | VERDICT_GARBLED |
	    VERDICT_MAYBE_GARBLED);
}

static bool
is_held(const struct tuner *tuner, const struct service_backend *backend)
{
	const struct row_hold *hold;

	STATE_EACH(hold, tuner->shared, HOLD)
		if (hold->kind != HOLD_SILENCE &&
		    hold->until_ms > tuner->cluster_ms &&
		    target_is_held(hold->scope, backend->row->node,
		    backend->target))
			return true;
	return false;
}

static const char *
why_paused(const struct tuner *tuner, const struct tuner_track *track,
    const struct service_backend *backend)
{
	const struct row_plan *plan = state_plan_on(tuner->shared,
	    backend->target);

	if (has_fault(tuner->shared, backend))
		return "a backend in the pool has a fault";
	if (is_held(tuner, backend))
		return "a backend in the pool is on hold";
	if (plan != NULL && plan->id == track->plan)
		return NULL;
	return (plan != NULL &&
	    !strategy_has(plan->strategy, TRAIT_WAITS)) ||
	    state_curb(tuner->shared, backend->target) != NULL ?
	    "another plan is acting on the pool" : NULL;
}

/* Return true if another plan is waiting for the disruption budget. */
static bool
blocks_other_plan(const struct cluster_state *shared)
{
	const struct row_plan *plan;

	STATE_EACH(plan, shared, PLAN)
		if (plan->blocked_by == GUARD_BUDGET &&
		    (rollback_is_waiting(plan) ||
		    (plan->state == PLAN_STATE_APPROVED &&
		    plan->class != FAULT_TUNE_TRIAL &&
		    !strategy_has(plan->strategy, TRAIT_WAITS))))
			return true;
	return false;
}

static bool
is_queued(const struct table_image *queues, const char *model)
{
	const struct drover_queue_row *queue;

	TABLE_IMAGE_EACH(queue, queues)
		if (queue->waiting > 0 && model_name_same(queue->model, model))
			return true;
	return false;
}

static void
add_counts(const struct tuner *tuner, struct tuner_counts *counts,
    const struct drover_route_row *route)
{
	counts->tokens += fmax(route->tokens, 0);
	counts->requests += fmax(route->requests, 0);
	counts->failures += fmax(tuner_count_failures(tuner, route, true), 0);
	counts->in_flight += fmax(route->in_flight, 0);
}

static bool
is_in_service(const struct service_backend *backend)
{
	return backend != NULL && backend->node != NULL &&
	    backend->node->in_service;
}

static void
add_route(const struct tuner *tuner, const struct tuner_track *track,
    const struct drover_route_row *route, const char *target,
    struct tuner_pool *pool)
{
	const struct service_backend *backend = service_backend(
	    healer_get_service(tuner->healer, tuner->shared), target);

	if (!is_in_service(backend) ||
	    tuner_find_replica(tuner, target, track->model) == NULL)
		return;
	if (strcmp(target, track->target) == 0) {
		add_counts(tuner, &pool->own, route);
		pool->serves = service_ready_slots(backend) > 0;
	} else {
		add_counts(tuner, &pool->peers, route);
		pool->peer_count++;
	}
	if (pool->frozen == NULL)
		pool->frozen = why_paused(tuner, track, backend);
}

struct tuner_pool
tuner_measure_pool(const struct tuner *tuner, const struct tuner_track *track)
{
	const struct service_backend *own = service_backend(
	    healer_get_service(tuner->healer, tuner->shared), track->target);
	struct tuner_pool pool = {
		.queued = is_queued(tuner->tables.queues, track->model),
		.broken = is_in_service(own) && is_broken(own),
		.frozen = policies_check_strategy(tuner->healer->config,
		    FAULT_TUNE_TRIAL, STRATEGY_TUNE) };
	const struct drover_route_row *route;
	char target[TARGET_BYTES];

	TABLE_IMAGE_EACH(route, tuner->tables.routes) {
		target_of_backend(target, route->node, route->backend);
		if (model_name_same(route->model, track->model))
			add_route(tuner, track, route, target, &pool);
	}
	/* Requests that exceed the slots wait inside the server. */
	if (track->offer_slots > 0 && pool.own.in_flight > track->offer_slots)
		pool.queued = true;
	if (pool.frozen == NULL && pool.peer_count == 0 &&
	    track->offer_slots == 0)
		pool.frozen = "the backend has no peer to compare with";
	if (pool.frozen == NULL && blocks_other_plan(tuner->shared))
		pool.frozen = "another plan is waiting for the trial to end";
	return pool;
}
