#include "core/heal/settle.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include <drover/rows.h>

#include "detect/fault.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "rules/plan_work.h"

/* Time for all routers to see a quarantine, in addition to two samples. */
#define SPREAD_MS	2000
/* Time for a node that has just started to discover its backends. */
#define REMOVED_MS	10000

/* Include suspected faults, because they stay suspected while a plan acts. */
static bool
has_fault(const struct cluster_state *state, enum fault_class class,
    const char *target)
{
	return state_fault_of(state, class, target, "") != NULL;
}

/*
 * Count the requests that are worth waiting for.  Only the server knows of
 * those that bypass the router, and only the router knows their models.
 */
static double
count_requests(const struct healer *healer,
    const struct drover_backend_row *backend, const char *model, bool hung)
{
	const struct drover_route_row *route;
	double count = 0;
	bool hung_model = false;

	TABLE_IMAGE_EACH(route, healer->rows.routes) {
		if (strcmp(route->node, backend->node) != 0 ||
		    strcmp(route->backend, backend->name) != 0)
			continue;
		if (hung && route->health == DROVER_HEALTH_HUNG)
			hung_model = true;
		else if (model[0] == '\0' ||
		    model_name_same(route->model, model))
			count += fmax(route->in_flight, 0);
	}
	if (hung)
		return hung_model ? count : 0;
	return model[0] != '\0' ? count : fmax(count, backend->in_flight);
}

/*
 * Return true if the plan continues when the time is up.  A restart that an
 * operator requested or attends must happen, and so must the undoing of a
 * harmful change.
 */
static bool
must_proceed(const struct row_plan *plan, const struct row_step *step)
{
	if (step->undo_of > 0)
		return true;
	return plan != NULL && strategy_has(plan->strategy,
	    plan_is_asked(plan) ? TRAIT_INSISTS : TRAIT_ATTENDED);
}

/* Return true if the step's node has sent its rows, and lacks the backend. */
static bool
is_removed(const struct service *service, const struct row_step *step)
{
	const struct service_node *node = service_node(service, step->node);

	return service_backend(service, step->target) == NULL &&
	    node != NULL && node->row->sampled != 0;
}

int
settle_check(const struct healer *healer, const struct row_step *step,
    char text[257])
{
	const struct cluster_state *state = shared_current(healer->shared);
	const struct service *service = healer_get_service(healer, state);
	const struct service_backend *backend = service_backend(service,
	    step->target);
	const struct row_node *node = state_node(state, step->node);
	int64_t waited_ms = shared_time_ms(healer->shared) - step->begin_ms;
	bool proceeds = must_proceed(state_plan(state, step->plan), step);

	if (node == NULL || node->state == NODE_DOWN || (backend != NULL &&
	    backend->row->state == DROVER_BACKEND_STATE_DOWN) ||
	    (step->undo_of > 0 &&
	    has_fault(state, FAULT_BACKEND_BADOUTPUT, step->target))) {
		str_clip(text, 257, "the backend is not working");
		return STEP_CODE_DONE;
	}
	if (backend != NULL && waited_ms >= SPREAD_MS +
	    2 * (int64_t)healer->config->collect.interval_ms &&
	    count_requests(healer, backend->row, step->operand, proceeds &&
	    has_fault(state, FAULT_BACKEND_STUCK, step->target)) == 0) {
		str_clip(text, 257, "no requests in flight");
		return STEP_CODE_DONE;
	}
	if (waited_ms >= REMOVED_MS && is_removed(service, step)) {
		str_fmt(text, 257, "%s no longer exists", step->target);
		return step->undo_of > 0 ? STEP_CODE_DONE : STEP_CODE_REFUSED;
	}
	if (waited_ms < step->timeout_ms)
		return -1;
	str_fmt(text, 257, "%s still has requests in flight after %" PRId64
	    " s", step->target, step->timeout_ms / 1000);
	return proceeds ? STEP_CODE_DONE : STEP_CODE_REFUSED;
}
