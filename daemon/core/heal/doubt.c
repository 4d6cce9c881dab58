/*
 * Decides whether the failures of a model's requests are evidence for a reload
 * or restart of its server; see "Restart" in docs/dev/healing.md.
 */
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "errors/known_error.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "rules/plan_work.h"
#include "shm/finding_table.h"

/* A fault can outlast the last failure that it reports by this long. */
#define AFTERMATH_MS	policy_time(900000)
/* A canary can fail this long before the fault that it confirms begins. */
#define CANARY_LEAD_MS	60000
/*
 * A restart that has failed is offered again after this time, because the few
 * published requests cannot show that the model has not worked meanwhile.
 */
#define FAILED_MS	3600000

/* Return the fault's model, or NULL if it is not known. */
static const char *
get_model(const struct row_fault *fault)
{
	return finding_get_backend(fault->device) != NULL ? NULL :
	    fault->device;
}

static bool
is_loaded(const struct healer *healer, const struct service_backend *backend,
    const char *model)
{
	const struct drover_model_row *replica = healer_find_replica(healer,
	    backend->row, model);

	return replica != NULL && replica->state == DROVER_MODEL_STATE_LOADED;
}

static bool
has_failed_canary(const struct healer *healer,
    const struct service_backend *backend, const char *model, int64_t period_ms)
{
	const struct drover_backend_row *row = backend->row;

	return (row->canary == DROVER_CANARY_FAILED ||
	    row->canary == DROVER_CANARY_WRONG) &&
	    (model == NULL || is_loaded(healer, backend, model)) &&
	    (backend->node == NULL || (backend->node->row->sampled -
	    row->canary_ended) / NS_PER_MS < period_ms);
}

static bool
has_begun(const struct cluster_state *state, const struct row_plan *plan,
    enum operation_number operation)
{
	const struct row_step *step;

	for (int64_t n = 0; (step = state_step(state, plan->id, n)) != NULL;
	    n++)
		if (step->operation == operation && step->begin_ms != 0)
			return true;
	return false;
}

/* Check whether nothing has failed since a plan restarted the server. */
static bool
is_outdated(const struct healer *healer, const struct service_backend *backend,
    const struct planner_input *input)
{
	const char *model = get_model(input->fault);
	const struct row_plan *plan;
	int64_t acted_ms = 0;

	STATE_EACH(plan, input->state, PLAN)
		if (plan->state == PLAN_STATE_SUCCEEDED &&
		    strcmp(plan->target, backend->target) == 0 &&
		    plan->acted_ms > input->now_ms - AFTERMATH_MS &&
		    (has_begun(input->state, plan, OPERATION_BACKEND_RESTART) ||
		    has_begun(input->state, plan, OPERATION_SETTINGS_RESTORE)))
			acted_ms = MAX(acted_ms, plan->acted_ms);
	return acted_ms != 0 && !request_view_has_failed(healer, backend, model,
	    input->now_ms - acted_ms) && !has_failed_canary(healer, backend,
	    model, input->now_ms - acted_ms);
}

/*
 * Check whether a restart has failed for an earlier occurrence of the fault,
 * and the model has not worked since.  A fault also ends if its clients give
 * up, so a recurrence alone is no new evidence.
 */
static bool
is_unchanged(const struct healer *healer, const struct service_backend *backend,
    const struct planner_input *input)
{
	const char *model = get_model(input->fault);
	const struct row_plan *plan, *last = NULL;

	STATE_EACH(plan, input->state, PLAN)
		if ((plan->class == FAULT_REQUESTS_FAILING ||
		    plan->class == FAULT_MODEL_FAILING) &&
		    strcmp(plan->target, backend->target) == 0 &&
		    model_name_same(plan->device, input->fault->device) &&
		    has_begun(input->state, plan, OPERATION_BACKEND_RESTART))
			last = plan;
	/* history.c judges the plans of the current occurrence. */
	return last != NULL && plan_has_failed(last) &&
	    last->proposed_ms < input->fault->since_ms &&
	    input->now_ms - last->end_ms < FAILED_MS &&
	    (model == NULL || !is_loaded(healer, backend, model)) &&
	    !request_view_has_served(healer, backend, model,
	    input->now_ms - last->end_ms) &&
	    replan_why_changed(healer, input->state, last) == NULL;
}

/*
 * Check whether the server responds with an error that a restart is not known
 * to cure.  A cause that the checks have verified is exempt.
 */
static bool
has_other_error(const struct diagnosis *diagnosis)
{
	const struct known_error *error = known_error_find(
	    diagnosis->known_error);

	if (diagnosis->weight == CLUE_CERTAIN)
		return false;
	return error != NULL ? error->restart != ERROR_RESTART_CURES :
	    diagnosis->cause == DIAGNOSIS_ERROR;
}

enum planner_doubt
doubt_find(const struct healer *healer, const struct service_backend *backend,
    const struct planner_input *input)
{
	const struct row_fault *fault = input->fault;
	const struct row_fault *reported = state_fault(input->state, fault->id);

	if (reported == NULL || (fault->class != FAULT_REQUESTS_FAILING &&
	    fault->class != FAULT_MODEL_FAILING))
		return PLANNER_DOUBT_NONE;
	if (is_outdated(healer, backend, input))
		return PLANNER_DOUBT_OUTDATED;
	if (is_unchanged(healer, backend, input))
		return PLANNER_DOUBT_UNCHANGED;
	/* The router of another node has the error too, but no checks. */
	if (has_other_error(replan_get_diagnosis(healer, reported)) &&
	    !has_failed_canary(healer, backend, get_model(fault),
	    input->now_ms - fault->since_ms + CANARY_LEAD_MS))
		return PLANNER_DOUBT_UNCONFIRMED;
	return PLANNER_DOUBT_NONE;
}
