/*
 * Choose the next knob and value for a backend to try.  No I/O is done here.
 *
 * Values that a peer has kept come first.  Then each knob is moved by one
 * step, up before down.  Values that have failed on this backend are skipped.
 */
#include "plan/trial.h"

#include <stdlib.h>
#include <string.h>

#include "detect/fault.h"

bool
tuning_is_offer(const struct row_fault *fault)
{
	return fault != NULL && fault->class == FAULT_TUNE_TRIAL &&
	    fault->confidence_ppm == TUNING_OFFER_PPM;
}

bool
tuning_plan_is_offer(const struct cluster_state *state,
    const struct row_plan *plan)
{
	return plan->class == FAULT_TUNE_TRIAL &&
	    tuning_is_offer(state_fault(state, plan->fault));
}

static bool
has_failed(const struct tuning_case *asked, const struct knob_setting *setting)
{
	const struct tuning_past *past = asked->past;

	for (; past < asked->past + asked->past_count; past++)
		if (past->own && !past->retained &&
		    past->setting.knob == setting->knob &&
		    strcmp(past->setting.value, setting->value) == 0)
			return true;
	return false;
}

/* Return whether requests are queued in a router or inside the server. */
static bool
requests_wait(const struct tuning_case *asked)
{
	double slots = strtod(asked->values.of[KNOB_SLOTS], NULL);

	return asked->queued || (slots > 0 && asked->in_flight > slots + 0.5);
}

static bool
may_try(const struct tuning_case *asked, const struct knob_setting *setting)
{
	enum knob_number knob = setting->knob;
	int order = knob_compare(knob, setting->value, asked->values.of[knob]);

	if (!asked->tuned[knob] || order == 0 ||
	    (knobs[knob].way == KNOB_WAY_UP && order < 0) ||
	    (knobs[knob].way == KNOB_WAY_QUEUE && !requests_wait(asked)) ||
	    (knobs[knob].way == KNOB_WAY_FREE && asked->queued))
		return false;
	/* Excess requests should queue in a router, not in the server. */
	if (knob == KNOB_LIMIT &&
	    strtol(setting->value, NULL, 10) > asked->slots)
		return false;
	/* Using more threads than processors slows inference down. */
	if (knob == KNOB_THREADS && order > 0 &&
	    strtol(setting->value, NULL, 10) > asked->processors)
		return false;
	return !has_failed(asked, setting);
}

/* Return the knob's most recently kept trial in the pool, or NULL. */
static const struct tuning_past *
last_kept(const struct tuning_case *asked, enum knob_number knob)
{
	const struct tuning_past *past = asked->past;

	for (; past < asked->past + asked->past_count; past++)
		if (past->retained && past->setting.knob == knob)
			return past;
	return NULL;
}

static bool
try_step(const struct tuning_case *asked, enum knob_number knob, bool up,
    struct knob_setting *next)
{
	return knob_step(knob, asked->values.of[knob], up, next) &&
	    may_try(asked, next);
}

enum tuning_reason
tuning_next(const struct tuning_case *asked, struct knob_setting *next)
{
	const struct tuning_past *kept;
	enum knob_number knob;

	for (knob = 0; knob < KNOBS; knob++) {
		kept = last_kept(asked, knob);
		if (kept != NULL && !kept->own &&
		    may_try(asked, &kept->setting)) {
			*next = kept->setting;
			return TUNING_OF_PEER;
		}
	}
	for (knob = 0; knob < KNOBS; knob++)
		if (try_step(asked, knob, true, next) ||
		    try_step(asked, knob, false, next))
			return TUNING_STEP;
	return TUNING_NOTHING;
}
