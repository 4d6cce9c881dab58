#include "rules/eviction.h"

#include <string.h>

#include "lib/util.h"
#include "rules/apply.h"
#include "rules/fault.h"
#include "rules/plan.h"

/* The rows that a class can claim from others of the same rank. */
#define SHARE_MAX	256
/* Probabilities drift, so a small lead must not make rows swap places. */
#define MARGIN_PPM	100000

/* What decides between two faults, or between their plans. */
struct row_weight {
	int64_t	rank;
	int	siblings;	/* rows of the same class in the table */
};

bool
eviction_is_enabled(const struct cluster_state *state)
{
	return state_meta(state)->feature_level >= FEATURE_GROUPS;
}

/* Spare capacity lowers the severity of a crash, which still needs a repair. */
static struct row_weight
weigh(const uint16_t *counts, int64_t class, int64_t severity)
{
	const struct fault_kind *kind = fault_kind_find((unsigned int)class);

	return (struct row_weight){
		.rank = kind == NULL ? severity :
		    MAX(severity, (int64_t)kind->severity),
		.siblings = counts[class % EVICTION_CLASSES] };
}

/* Order by rank, and then against the class that takes more of the table. */
static bool
is_no_heavier(struct row_weight one, struct row_weight other)
{
	return one.rank != other.rank ? one.rank < other.rank :
	    one.siblings >= other.siblings;
}

/* The relation is strict, so the loser cannot win its row back. */
static bool
displaces(struct row_weight new, struct row_weight old)
{
	return new.rank != old.rank ? new.rank > old.rank :
	    new.siblings < SHARE_MAX && new.siblings + 1 < old.siblings;
}

static struct row_weight
weigh_fault(const uint16_t *counts, const struct row_fault *fault)
{
	return weigh(counts, fault->class, fault->severity);
}

static bool
has_closed_fault(const struct cluster_state *state)
{
	const struct row_fault *fault;

	STATE_EACH(fault, state, FAULT)
		if (fault->state == FAULT_STATE_CLOSED)
			return true;
	return false;
}

/* Of equal faults, the newest is least likely to have been notified. */
static void
consider_fault(struct fault_space *space, const struct row_fault *fault)
{
	switch (fault->state) {
	case FAULT_STATE_CLEARED:
	case FAULT_STATE_RESOLVED:
		if (space->ended == NULL ||
		    fault->end_ms < space->ended->end_ms)
			space->ended = fault;
		break;
	case FAULT_STATE_PLANNED:
	case FAULT_STATE_HEALING:
	case FAULT_STATE_VERIFYING:
		break;
	default:
		if (space->weakest == NULL ||
		    is_no_heavier(weigh_fault(space->counts, fault),
		    weigh_fault(space->counts, space->weakest)))
			space->weakest = fault;
	}
}

void
eviction_survey_faults(struct fault_space *space,
    const struct cluster_state *state)
{
	const struct row_fault *fault;

	memset(space, 0, sizeof(*space));
	space->ample = state_count(state, ROW_TABLE_FAULT) < RULES_FAULTS_MAX ||
	    has_closed_fault(state);
	if (space->ample || !eviction_is_enabled(state))
		return;
	STATE_EACH(fault, state, FAULT)
		space->counts[fault->class % EVICTION_CLASSES]++;
	STATE_EACH(fault, state, FAULT)
		consider_fault(space, fault);
}

const struct row_fault *
eviction_choose_fault(const struct fault_space *space, int64_t class,
    int64_t severity)
{
	if (space->ended != NULL)
		return space->ended;
	return space->weakest != NULL &&
	    displaces(weigh(space->counts, class, severity),
	    weigh_fault(space->counts, space->weakest)) ? space->weakest : NULL;
}

static bool
is_only_waiting(const struct row_plan *plan)
{
	return plan->state == PLAN_STATE_PROPOSED ||
	    (plan->state == PLAN_STATE_APPROVED &&
	    plan->mode < PLAN_MODE_MANUAL);
}

const struct row_plan *
eviction_choose_plan(const struct cluster_state *state,
    const struct row_fault *fault)
{
	uint16_t counts[EVICTION_CLASSES] = { 0 };
	const struct row_plan *plan, *weakest = NULL;
	const struct row_fault *treated;
	struct row_weight lowest = { 0 };

	if (!eviction_is_enabled(state))
		return NULL;
	STATE_EACH(plan, state, PLAN)
		counts[plan->class % EVICTION_CLASSES]++;
	STATE_EACH(plan, state, PLAN) {
		treated = state_fault(state, plan->fault);
		if (treated == NULL || !is_only_waiting(plan) ||
		    (weakest != NULL &&
		    !is_no_heavier(weigh_fault(counts, treated), lowest)))
			continue;
		weakest = plan;
		lowest = weigh_fault(counts, treated);
	}
	return fault == NULL || displaces(weigh_fault(counts, fault), lowest) ?
	    weakest : NULL;
}

const struct row_prediction *
eviction_choose_prediction(const struct cluster_state *state,
    int64_t probability_ppm)
{
	const struct row_prediction *one, *weakest = NULL;

	if (!eviction_is_enabled(state))
		return NULL;
	STATE_EACH(one, state, PREDICTION)
		if (weakest == NULL || one->latest_ppm < weakest->latest_ppm)
			weakest = one;
	return weakest != NULL && (weakest->latest_ppm == 0 ||
	    weakest->latest_ppm + MARGIN_PPM <= probability_ppm) ? weakest :
	    NULL;
}

bool
eviction_admits_prediction(const struct cluster_state *state,
    const struct entry *entry)
{
	const struct row_prediction *one;

	if (state_count(state, ROW_TABLE_PREDICTION) < RULES_PREDICTIONS_MAX ||
	    state_prediction_of(state, entry_number(entry, ARGUMENT_CLASS, 0),
	    entry->targets[0], entry_text(entry, ARGUMENT_DEVICE)) != NULL)
		return true;
	STATE_EACH(one, state, PREDICTION)
		if (one->outcome != OUTCOME_OPEN)
			return true;
	return eviction_choose_prediction(state,
	    entry_number(entry, ARGUMENT_PROBABILITY_PPM, 0)) != NULL;
}
