#include "core/heal/settle.h"

#include <inttypes.h>

#include <drover/rows.h>

#include "lib/str.h"
#include "rules/plan_work.h"

/* Time for all routers to see a quarantine, in addition to two samples. */
#define SPREAD_MS	2000
/* Time for a node that has just started to discover its backends. */
#define REMOVED_MS	10000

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
	uint32_t verdict = backend == NULL ? 0 :
	    verdict_of_backend(backend->indexed);

	if (node == NULL || node->state == NODE_DOWN ||
	    (verdict & VERDICT_DOWN) || (step->undo_of > 0 &&
	    (verdict & (VERDICT_GARBLED | VERDICT_MAYBE_GARBLED)))) {
		str_clip(text, 257, "the backend is not working");
		return STEP_CODE_DONE;
	}
	if (backend != NULL && waited_ms >= SPREAD_MS +
	    2 * (int64_t)healer->config->collect.interval_ms &&
	    service_count_awaited(backend->indexed, healer->rows.routes,
	    step->operand, proceeds) == 0) {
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
