/* The leader's hooks for the limit.lower strategy. */
#include <math.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "lib/str.h"
#include "rules/fault.h"

#define NO_CAPACITY	"no other replica has a free slot for the waiting " \
			"requests"

static bool
is_saturated(const struct cluster_state *state, const char *target)
{
	const struct row_fault *fault = state_fault_of(state,
	    FAULT_CAP_SATURATED, target, "");

	return fault != NULL && fault->end_ms == 0;
}

/* fmax() ignores the gauges that the server does not report. */
static bool
is_full(const struct service_backend *backend)
{
	const struct drover_backend_row *row = backend->row;

	return row->queued >= 1 || row->requests_deferred >= 1 ||
	    fmax(row->slots_busy, row->in_flight) >= (double)backend->slots;
}

/*
 * Return true if a lower limit would only lengthen a queue, because no other
 * replica of the target's models can take requests.  With "is_lasting", a
 * replica that is merely full at the moment still can.  A full KV cache is
 * exempt, because fewer concurrent requests relieve it without another replica.
 */
static bool
would_lengthen_queue(const struct healer *healer,
    const struct planner_input *input, bool is_lasting)
{
	const struct service *service = healer_get_service(healer,
	    input->state);
	const struct row_fault *fault = input->fault;
	const struct service_backend *other;

	if (fault->class == FAULT_CAP_KVPRESSURE ||
	    !is_saturated(input->state, fault->target))
		return false;
	for (size_t i = 0; i < input->model_count; i++)
		REPLICA_EACH_OF_MODEL(replica, &service->replicas,
		    input->models[i]) {
			other = service_backend_of(service, replica);
			if (other != NULL &&
			    strcmp(other->target, fault->target) != 0 &&
			    replica_may_be_loaded(replica) &&
			    verdict_allows(verdict_of(replica), FOR_SURVIVOR) &&
			    !is_saturated(input->state, other->target) &&
			    (is_lasting || !is_full(other)))
				return false;
		}
	return true;
}

static const char *
check_capacity(const struct healer *healer, const struct planner_input *input)
{
	return would_lengthen_queue(healer, input, false) ? NO_CAPACITY : NULL;
}

/* A brief peak must not invalidate the command that the operator was sent. */
static const char *
is_unneeded(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_fault *fault = state_fault(state, plan->fault);
	struct planner_input input;

	if (fault == NULL)
		return NULL;
	healer_build_case(healer, state, fault, &input);
	return would_lengthen_queue(healer, &input, true) ? NO_CAPACITY : NULL;
}

static bool
describe_limit(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, char *text, size_t size)
{
	(void)healer;
	(void)state;
	str_fmt(text, size, "%s serves fewer routed requests at once; the "
	    "others wait or go to another replica", CLIP(plan->target, 96));
	return true;
}

const struct leader_hooks hooks_limit_lower = {
	.check_offers = check_capacity,
	.is_unneeded = is_unneeded,
	.describe = describe_limit,
};
