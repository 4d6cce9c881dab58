/*
 * Reconsiders plans when their circumstances change.  A failed plan is proposed
 * again only if the leader has seen an obstacle since the plan started, and
 * that obstacle has gone, or if the plan would now do something else.  Each
 * retry thus needs a new event, and cannot loop.
 */
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/heal/policies.h"
#include "core/plan/terms.h"
#include "rules/fault.h"
#include "rules/plan_work.h"

#define OBSTACLE_GONE_MS	policy_time(3000)
#define REVIEW_MS		policy_time(30000)

const struct diagnosis *
replan_get_diagnosis(const struct healer *healer, const struct row_fault *fault)
{
	static const struct diagnosis none;
	const struct finding_standing *finding = healer->watch == NULL ? NULL :
	    reconcile_get_finding(healer->watch, fault);

	return finding == NULL ? &none : &finding->diagnosis;
}

void
replan_fill_diagnosis(const struct healer *healer,
    const struct row_fault *fault, const struct service_backend *backend,
    struct planner_input *input)
{
	const struct diagnosis *diagnosis = replan_get_diagnosis(healer, fault);
	char target[TARGET_BYTES];

	target_in_segment(target, backend->row->node, backend->row->name);
	if (strcmp(fault->node, backend->row->node) == 0 &&
	    (diagnosis->server[0] == '\0' ||
	    strcmp(diagnosis->server, target) == 0))
		input->diagnosis = *diagnosis;
}

/* Return whether a node lacks the disk space or memory that a step may need. */
static bool
is_short_of_space(const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_fault *fault;

	STATE_EACH(fault, state, FAULT)
		if ((fault->class == FAULT_DISK_FULL ||
		    fault->class == FAULT_NODE_MEM) &&
		    fault->class != plan->class && fault->open_ms != 0 &&
		    fault->end_ms == 0 && strcmp(fault->node, plan->node) == 0)
			return true;
	return false;
}

static bool
has_obstacle(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, const struct row_fault *fault)
{
	const struct leader_hooks *hooks = hooks_get(plan->strategy);
	const struct row_node *node = state_node(state, plan->node);

	if (replan_get_diagnosis(healer, fault)->restart_is_useless &&
	    !strategy_has(plan->strategy, TRAIT_PREFERRED) &&
	    strategy_effect(plan->strategy)->takes == STRATEGY_TAKES_BACKEND)
		return true;
	/* The remaining obstacles can only keep a plan from acting. */
	if (plan->acted_ms != 0)
		return false;
	if (node == NULL || node->state == NODE_DOWN ||
	    is_short_of_space(state, plan))
		return true;
	return hooks->has_obstacle != NULL &&
	    hooks->has_obstacle(healer, state, plan);
}

/* Return the fault, if the plan treats its current occurrence, or else NULL. */
static const struct row_fault *
get_open_fault(const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_fault *fault = state_fault(state, plan->fault);

	if (fault == NULL || fault->end_ms != 0 ||
	    plan->proposed_ms < fault->since_ms ||
	    strategy_has(plan->strategy, TRAIT_WAITS))
		return NULL;
	return fault;
}

void
replan_watch_obstacles(struct healer *healer, const struct cluster_state *state)
{
	const struct row_fault *fault;
	const struct row_plan *plan;

	STATE_EACH(plan, state, PLAN) {
		if (!plan_is_acting(plan->state) && !plan_has_failed(plan))
			continue;
		fault = get_open_fault(state, plan);
		if (fault != NULL && has_obstacle(healer, state, plan, fault))
			(void)healer_claim_attempt(healer->obstacles, plan->id,
			    shared_time_ms(healer->shared), 0);
	}
}

/* The delay keeps a briefly absent obstacle from causing a retry. */
static bool
is_obstacle_gone(const struct healer *healer, const struct row_plan *plan)
{
	const struct healer_try *seen = healer_find_attempt(healer->obstacles,
	    plan->id);

	return seen != NULL &&
	    shared_time_ms(healer->shared) - seen->at_ms >= OBSTACLE_GONE_MS;
}

/* Fill in what terms_add() needs, which is much cheaper than a whole case. */
static void
get_present_terms(const struct healer *healer, const struct row_plan *plan,
    const struct row_fault *fault, struct planner_input *input)
{
	const struct service *service = healer_get_service(healer,
	    input->state);
	const struct service_backend *backend = service_backend(service,
	    plan->target);
	const struct service_node *node = service_node(service, plan->node);

	input->cleanup = node != NULL ? node->row->cleanup_digest : 0;
	if (backend == NULL)
		return;
	replan_fill_diagnosis(healer, fault, backend, input);
	healer_fill_owner(backend, input);
}

const char *
replan_why_changed(const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_fault *fault = state_fault(state, plan->fault);
	struct measurements former, present = { .version = "" };
	struct planner_input input = { .state = state };
	const struct row_step *step;

	if (fault == NULL || plan_is_asked(plan))
		return NULL;
	for (int64_t n = 0; (step = state_step(state, plan->id, n)) != NULL;
	    n++) {
		if (!terms_affect(step) ||
		    (step->begin_ms != 0 && plan_is_live(plan->state)))
			continue;
		get_present_terms(healer, plan, fault, &input);
		terms_add(&present, &input, step);
	}
	former = measurements_decode(plan->measurements);
	return terms_compare(&former, &present);
}

int64_t
replan_find_retry(const struct healer *healer,
    const struct cluster_state *state, const struct row_fault *fault)
{
	const struct row_plan *plan;
	int64_t retry = 0;

	STATE_EACH(plan, state, PLAN)
		if (plan->fault == fault->id && plan_has_failed(plan) &&
		    get_open_fault(state, plan) != NULL &&
		    (is_obstacle_gone(healer, plan) ||
		    replan_why_changed(healer, state, plan) != NULL) &&
		    !has_obstacle(healer, state, plan, fault))
			retry = plan->id;
	return retry;
}

static const struct planner_arm *
find_arm(const struct planner_plan *made, int64_t strategy)
{
	const struct planner_arm *arm;

	for (arm = made->arms; arm < made->arms + made->arm_count; arm++)
		if (arm->strategy->number == strategy)
			return arm;
	return NULL;
}

static bool
lacks_cancellation(const struct cluster_state *state,
    const struct row_plan *plan, const struct planner_plan *made)
{
	const struct row_step *first = state_step(state, plan->id, 0);

	return made->steps[0].operation == OPERATION_REQUEST_CANCEL &&
	    first != NULL && first->operation != OPERATION_REQUEST_CANCEL;
}

/*
 * Only lasting changes count.  If a plan were replaced whenever the planner
 * preferred another, an operator could never approve it in time.
 */
const char *
replan_why_outdated(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_fault *fault = state_fault(state, plan->fault);
	const struct planner_plan *made = &healer->planned;
	const struct diagnosis *diagnosis;
	const struct planner_arm *own;
	struct planner_input input;
	const char *changed = replan_why_changed(healer, state, plan);
	int64_t chosen;

	if (fault == NULL || changed != NULL)
		return changed;
	diagnosis = replan_get_diagnosis(healer, fault);
	if (diagnosis->cause == DIAGNOSIS_PENDING ||
	    (!diagnosis->restart_is_useless && !diagnosis->blames_settings &&
	    !strategy_has(plan->strategy, TRAIT_ATTENDED)))
		return NULL;
	if (strategy_has(plan->strategy, TRAIT_PREFERRED))
		return diagnosis->blames_settings ||
		    diagnosis->cause == DIAGNOSIS_NONE ? NULL :
		    "the settings are no longer the likeliest cause";
	healer_build_case(healer, state, fault, &input);
	healer_add_offers(healer, &input);
	chosen = planner_make(&input, &healer->planned) != 0 ? STRATEGY_NONE :
	    made->arms[made->chosen].strategy->number;
	if (chosen == plan->strategy)
		return lacks_cancellation(state, plan, made) ?
		    "cancelling a blocking request may now be enough" : NULL;
	if (strategy_has(chosen, TRAIT_PREFERRED))
		return "the diagnosis calls for another repair";
	own = find_arm(made, plan->strategy);
	if (own == NULL || own->excluded == NULL)
		return NULL;
	if (diagnosis->restart_is_useless &&
	    strategy_effect(plan->strategy)->takes == STRATEGY_TAKES_BACKEND)
		return own->excluded;
	if (chosen != STRATEGY_NONE && made->mode < PLAN_MODE_MANUAL &&
	    !strategy_has(chosen, TRAIT_WAITS))
		return "an automatic repair has become possible";
	return NULL;
}

static const char *
why_not_proposed(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, const struct row_fault *fault)
{
	const struct planner_plan *made = &healer->planned;
	const struct planner_arm *own;
	struct planner_input input;
	int error;

	if (state_is_silenced(state, fault, shared_time_ms(healer->shared)))
		return "the fault is silenced";
	healer_build_case(healer, state, fault, &input);
	if (policies_ignore(healer->config, fault) ||
	    input.policy.stage == POLICY_OBSERVE)
		return "the configuration now excludes the fault from repair";
	/* Without current evidence, the plan may well be right. */
	if (input.diagnosis.cause == DIAGNOSIS_PENDING ||
	    (healer->watch != NULL && !reconcile_is_detected(healer->watch,
	    state, fault, healer->now_ms)))
		return NULL;
	healer_add_offers(healer, &input);
	error = planner_make(&input, &healer->planned);
	own = find_arm(made, plan->strategy);
	if (own == NULL || own->excluded != NULL)
		return own == NULL ? NULL : own->excluded;
	if (error == 0 && own != &made->arms[made->chosen] &&
	    made->mode < PLAN_MODE_MANUAL && !strategy_has(
	    made->arms[made->chosen].strategy->number, TRAIT_WAITS))
		return "another repair is possible without approval";
	input.wanted = own->strategy->number;
	return planner_make(&input, &healer->planned) == 0 &&
	    made->mode != plan->mode ?
	    "the plan now needs another kind of approval" : NULL;
}

/*
 * Two reviews in a row must agree, so that a passing state of the backend does
 * not invalidate the command that the operator was sent.
 */
const char *
replan_review(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_fault *fault = state_fault(state, plan->fault);
	const struct healer_try *doubt, *last = healer_find_attempt(
	    healer->reviews, plan->id);
	int64_t previous_ms = last != NULL ? last->at_ms : INT64_MAX;
	const char *why;

	if (fault == NULL || !plan_queue_is_open_ended(state, plan) ||
	    shared_time_ms(healer->shared) < plan->decide_by_ms ||
	    !healer_claim_attempt(healer->reviews, plan->id, healer->now_ms,
	    REVIEW_MS) ||
	    (why = why_not_proposed(healer, state, plan, fault)) == NULL)
		return NULL;
	doubt = healer_find_attempt(healer->reviews, -plan->id);
	if (doubt != NULL && doubt->at_ms >= previous_ms)
		return why;
	(void)healer_claim_attempt(healer->reviews, -plan->id, healer->now_ms,
	    0);
	return NULL;
}
