#include "lib/util.h"
#include "rules/correlate.h"

#include <string.h>

#include <drover/enums.h>

#include "detect/fault.h"
#include "lib/time_scale.h"
#include "rules/absence.h"
#include "rules/fault.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"

/* Faults that start within two samples are considered simultaneous. */
#define TOGETHER_MS	2000
#define RECENT_MS	policy_time(900000)

enum where {
	WHERE_NODE, WHERE_DEVICE, WHERE_TARGET, WHERE_EARLIER, WHERE_NO_LATER,
	WHERE_RECENT
};

static const struct {
	int64_t		root;
	int64_t		fault;
	enum where	where;
} causes[] = {
#define CAUSE(ROOT, FAULT, WHERE)					\
	{ FAULT_##ROOT, FAULT_##FAULT, WHERE_##WHERE },
#include <drover/tables/causes.def>
#undef CAUSE
};
#define CAUSES	ARRAY_SIZE(causes)

/* Return whether the fault is confirmed and has not cleared. */
static bool
is_active(const struct row_fault *fault)
{
	return fault_is_live(fault->state) && fault->open_ms != 0 &&
	    fault->end_ms == 0 && fault->state != FAULT_STATE_SUSPECTED;
}

/* Use the onset time, because a cause may be detected later than its effect. */
static int64_t
began_ms(const struct row_fault *fault)
{
	return fault->since_ms > 0 && fault->since_ms < fault->first_ms ?
	    fault->since_ms : fault->first_ms;
}

static bool
share_place(const struct row_fault *root, const struct row_fault *fault,
    enum where where)
{
	/* A minor model.offgpu has a reason of its own, such as its context. */
	if (fault->class == FAULT_MODEL_OFFGPU &&
	    fault->severity < DROVER_SEVERITY_MAJOR)
		return false;
	if (where == WHERE_RECENT)
		return strcmp(root->node, fault->node) == 0 &&
		    fault->since_ms - root->since_ms <= RECENT_MS;
	return strcmp(root->node, fault->node) == 0 &&
	    (where == WHERE_NODE || strcmp(root->target, fault->target) == 0) &&
	    (where != WHERE_DEVICE || strcmp(root->device, fault->device) == 0);
}

bool
correlate_can_cause(const struct row_fault *root, const struct row_fault *fault)
{
	if (!share_place(root, fault, WHERE_NODE))
		return false;
	for (size_t i = 0; i < CAUSES; i++)
		if (causes[i].root == root->class &&
		    causes[i].fault == fault->class)
			return share_place(root, fault, causes[i].where);
	return false;
}

static bool
is_cause(const struct row_fault *root, const struct row_fault *fault,
    enum where where)
{
	if (!is_active(root) || !share_place(root, fault, where))
		return false;
	if (where == WHERE_EARLIER)
		return root->since_ms + TOGETHER_MS < fault->since_ms;
	if (where == WHERE_NO_LATER)
		return root->since_ms <= fault->since_ms + TOGETHER_MS;
	/* Measure the window from the fault's latest occurrence. */
	return began_ms(root) <= CORRELATE_WINDOW_MS + (fault->since_ms >
	    fault->first_ms ? fault->since_ms : fault->first_ms);
}

static const struct row_fault *
find_cause(const struct cluster_state *state, const struct row_fault *fault,
    size_t cause)
{
	const struct row_fault *root;

	STATE_EACH(root, state, FAULT)
		if (root->class == causes[cause].root &&
		    is_cause(root, fault, causes[cause].where))
			return root;
	return NULL;
}

/* While a node is unreachable, the evidence for its other faults is stale. */
static const struct row_fault *
find_absence(const struct cluster_state *state, const struct row_fault *fault,
    enum fault_class class)
{
	const struct row_fault *root = absence_is_class(fault->class) ?
	    NULL : state_fault_of(state, class, fault->node, "");

	return root != NULL && is_active(root) ? root : NULL;
}

const struct row_fault *
correlate_cause(const struct cluster_state *state,
    const struct row_fault *fault)
{
	const struct row_fault *root;
	size_t i;

	if (!fault_is_live(fault->state) ||
	    fault_kind_is_nodeless(fault->class))
		return NULL;
	root = find_absence(state, fault, FAULT_NODE_DOWN);
	if (root == NULL)
		root = find_absence(state, fault, FAULT_NODE_ISOLATED);
	for (i = 0; root == NULL && i < CAUSES; i++)
		if (causes[i].fault == fault->class)
			root = find_cause(state, fault, i);
	return root;
}

bool
correlate_is_symptom(const struct cluster_state *state,
    const struct row_fault *fault, int64_t now_ms)
{
	const struct row_fault *root;
	size_t i;

	if (correlate_cause(state, fault) != NULL)
		return true;
	for (i = 0; i < CAUSES && fault->class == FAULT_MODEL_UNAVAILABLE;
	    i++) {
		root = causes[i].fault != fault->class ? NULL :
		    state_recent_fault_of(state, causes[i].root, fault->target,
		    "");
		if (root != NULL && root->open_ms != 0 &&
		    root->end_ms >= fault->since_ms &&
		    now_ms - root->end_ms < TOGETHER_MS)
			return true;
	}
	return false;
}

static bool
stops_service(const struct row_fault *fault)
{
	return fault->class == FAULT_BACKEND_CRASH ||
	    fault->class == FAULT_BACKEND_STUCK ||
	    fault->class == FAULT_BACKEND_BADOUTPUT;
}

bool
correlate_waits(const struct cluster_state *state,
    const struct row_fault *fault)
{
	const struct row_fault *root = correlate_cause(state, fault);

	if (root == NULL)
		return false;
	if (absence_is_class(root->class))
		return true;
	/*
	 * If the cause has been escalated to an operator, do not delay the
	 * repair of a fault that keeps a backend out of service.
	 */
	if (root->state == FAULT_STATE_ESCALATED)
		return !stops_service(fault);
	return root->state != FAULT_STATE_SILENCED;
}

/* The class "predicted.NAME" predicts the class "NAME". */
int64_t
correlate_actual_class(int64_t class)
{
	const struct fault_kind *kind = fault_kind_find((unsigned int)class);

	if (kind == NULL || !fault_kind_is_predicted(kind->number))
		return class;
	kind = fault_kind_by_name(kind->name + strlen("predicted."));
	return kind != NULL ? kind->number : class;
}

const struct row_plan *
correlate_replacement(const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_plan *other;

	if ((plan->state != PLAN_STATE_SUPERSEDED &&
	    plan->state != PLAN_STATE_EXPIRED && !plan_has_failed(plan)) ||
	    plan_is_asked(plan))
		return NULL;
	STATE_EACH(other, state, PLAN)
		if (other->end_ms == 0 && !plan_is_asked(other) &&
		    strcmp(other->target, plan->target) == 0 &&
		    strcmp(other->device, plan->device) == 0 &&
		    (other->class == plan->class ||
		    (other->strategy == plan->strategy &&
		    !strategy_has(plan->strategy, TRAIT_WAITS)) ||
		    correlate_actual_class(plan->class) == other->class))
			return other;
	return NULL;
}

const struct row_prediction *
correlate_hit(const struct cluster_state *state, const struct row_fault *fault)
{
	const struct row_prediction *one, *hit = NULL;

	if (!fault_kind_is_predicted((unsigned int)fault->class))
		return NULL;
	STATE_EACH(one, state, PREDICTION)
		if (one->class == fault->class && one->outcome == OUTCOME_HIT &&
		    (fault->end_ms == 0 || one->made_ms <= fault->end_ms) &&
		    one->settled_ms >= fault->since_ms &&
		    strcmp(one->target, fault->target) == 0 &&
		    strcmp(one->device, fault->device) == 0)
			hit = one;
	return hit;
}
