/* The leader's hooks for backend.recover, which run its checks. */
#include <math.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/sample/run_time.h"
#include "lib/str.h"

static bool
describe_cuts(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, char *text, size_t size)
{
	const struct service_backend *backend = service_backend(
	    healer_get_service(healer, state), plan->target);
	char loss[128], oldest[48] = "";
	struct request_view traffic;
	double count;

	if (backend == NULL)
		return false;
	traffic = request_view_of(healer, backend);
	/* Only the server knows of the requests that bypass the routers. */
	count = fmax(backend->row->in_flight, (double)traffic.running);
	if (traffic.oldest != NULL)
		str_fmt(oldest, sizeof(oldest), " (the oldest has run %.0f s)",
		    fmax(traffic.oldest->duration, 0) / 1000);
	str_clip(loss, sizeof(loss), text);
	if (count > 0)
		str_fmt(text, size, "may cut %.0f request%s in flight%s; %s",
		    count, count == 1 ? "" : "s", oldest, loss);
	else
		str_fmt(text, size, "no known request is in flight; %s",
		    loss);
	return count > 0;
}

static bool
is_in_flight(const struct healer *healer, const char *id)
{
	const struct drover_request_row *request;

	if (healer->requests == NULL)
		return false;
	TABLE_IMAGE_EACH(request, healer->requests)
		if (run_time_is_sent(request) &&
		    strcmp(request->id, id) == 0)
			return true;
	return false;
}

/* The router sees the running step in its segment; see router/cancel.c. */
static int
await_cancellation(struct healer *healer, const struct row_step *step,
    bool is_late)
{
	if (!is_in_flight(healer, step->operand)) {
		str_clip(healer->text, sizeof(healer->text),
		    "the request has ended");
		return STEP_CODE_DONE;
	}
	str_clip(healer->text, sizeof(healer->text),
	    "the router has not cancelled the request");
	return is_late ? STEP_CODE_REFUSED : -1;
}

static int
await_recovery(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, bool is_late)
{
	if (healer_is_cured(healer, state, plan)) {
		str_clip(healer->text, sizeof(healer->text),
		    "the fault has cleared");
		return STEP_CODE_DONE;
	}
	healer_want_canary(healer, plan);
	str_clip(healer->text, sizeof(healer->text), healer->watch == NULL ||
	    reconcile_fault_persists(healer->watch, state, plan,
	    healer->now_ms) ? "the fault persists" :
	    "no request shows that the replica works");
	return is_late ? STEP_CODE_REFUSED : -1;
}

static int
run_step(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, const struct row_step *step)
{
	bool is_late = plan->state != PLAN_STATE_RUNNING ||
	    shared_time_ms(healer->shared) - step->begin_ms >= step->timeout_ms;

	if (step->operation == OPERATION_REQUEST_CANCEL)
		return await_cancellation(healer, step, is_late);
	return await_recovery(healer, state, plan, is_late);
}

const struct leader_hooks hooks_recover = {
	.describe = describe_cuts,
	.run_step = run_step,
};
