#include "core/plan/planner.h"

#include <errno.h>
#include <math.h>
#include <string.h>

#include <drover/enums.h>

#include "core/plan/draw.h"
#include "core/plan/history.h"
#include "core/plan/planner_parts.h"
#include "core/plan/strategies/ops.h"
#include "detect/fault.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/fault.h"
#include "rules/kind.h"
#include "rules/plan_work.h"
#include "rules/priority.h"
#include "rules/strategy.h"

/*
 * Maximum risk at which a strategy's success rate is sampled at random, so that
 * less promising strategies are also tried occasionally.
 */
#define DRAW_RISK_MAX	20
/* An automatic strategy gives way to the last resort after this many tries. */
#define WITHDRAWN_MAX	3

/* Checks whether a strategy applies and builds its steps; see strategies/. */

/* Like planner_lacks(), but only for reasons that a setting could remove. */
static const char *
planner_lacks_setting(const struct planner_input *asked,
    enum strategy_number strategy)
{
	const struct strategy_effect *effect = strategy_effect(strategy);
	const struct strategy_ops *ops = strategy_get_ops(strategy);
	enum drover_repair repair = asked->backend.repair;

	if (effect == NULL || effect->needs == STRATEGY_NEEDS_NOTHING)
		return NULL;
	if (effect->needs == STRATEGY_NEEDS_RESTART &&
	    (ops->avoids_restart == NULL || !ops->avoids_restart(asked)) &&
	    (repair == DROVER_REPAIR_NONE ||
	    repair == DROVER_REPAIR_UNLISTED))
		return "it needs a container, a command or a unit for the "
		    "backend in drover.conf(5)";
	return repair == DROVER_REPAIR_UNLISTED ?
	    "it needs the backend in drover.conf(5)" : NULL;
}

const char *
planner_lacks(const struct planner_input *asked, enum strategy_number strategy)
{
	const struct strategy_ops *ops = strategy_get_ops(strategy);
	const char *why = planner_lacks_setting(asked, strategy);

	return why == NULL && ops->check != NULL ? ops->check(asked) : why;
}

const char *
planner_check_cause(const struct planner_input *asked)
{
	if (!asked->diagnosis.restart_is_useless)
		return NULL;
	/* A server that still serves is restarted only for a known benefit. */
	return asked->fault->class == FAULT_MODEL_OFFGPU ?
	    "a restart is not known to help" :
	    "a restart cannot remove the cause";
}

/* Extend the timeouts, or a slow load would never finish. */
static void
extend_timeouts(const struct planner_input *asked, struct planner_plan *plan)
{
	int64_t bytes = asked->backend.bytes;
	struct row_step *step = plan->steps;

	for (; step < plan->steps + plan->step_count; step++)
		if (step->operation == OPERATION_BACKEND_RESTART ||
		    step->operation == OPERATION_SETTINGS_RESTORE ||
		    step->operation == OPERATION_SETTINGS_UNDO ||
		    step->operation == OPERATION_TUNE_TRY ||
		    step->operation == OPERATION_TUNE_UNDO ||
		    step->operation == OPERATION_MODEL_LOAD ||
		    step->operation == OPERATION_MODEL_KEEP)
			step->timeout_ms += bytes > 0 ?
			    1000 * (bytes / PLANNER_LOAD_BYTES) :
			    PLANNER_LOAD_MS;
}

/* Apply the configured tries, except to steps that are tried only once. */
static void
set_tries(const struct planner_input *asked, struct planner_plan *plan)
{
	struct row_step *step = plan->steps;

	for (; asked->tries > 0 && step < plan->steps + plan->step_count;
	    step++)
		if (step->tries > 1)
			step->tries = asked->tries;
}

void
planner_steps(const struct planner_input *asked, enum strategy_number strategy,
    struct planner_plan *plan)
{
	plan->step_count = 0;
	plan->measurements[0] = '\0';
	strategy_get_ops(strategy)->build_steps(asked, plan);
	extend_timeouts(asked, plan);
	set_tries(asked, plan);
}

/* Choose a strategy. */

static bool
is_informational(int64_t class)
{
	const struct fault_kind *kind = fault_kind_find((unsigned int)class);

	return kind != NULL && kind->severity == DROVER_SEVERITY_INFO;
}

/* Ignore past outages, and informational faults that start no routine work. */
bool
planner_ignores(int64_t class)
{
	return (is_informational(class) && !fault_kind_is_routine(class)) ||
	    fault_kind_is_boot(class);
}

/* Return whether the cluster's feature level allows this strategy. */
static bool
is_supported(const struct planner_input *asked, const struct strategy *strategy)
{
	return strategy_effect(strategy->number)->level <=
	    state_meta(asked->state)->feature_level;
}

/* Return why the fault's i-th strategy is excluded, or NULL if it is not. */
static const char *
find_exclusion(const struct planner_input *asked,
    const struct strategy *strategy, size_t i, int64_t floor)
{
	const char *why = history_check(asked, strategy->number);

	if (!is_supported(asked, strategy))
		return "not yet supported by all nodes";
	if (asked->bars[i] != NULL)
		return asked->bars[i];
	if (why == NULL && strategy->risk < floor &&
	    !strategy_relieves(strategy->number) &&
	    !strategy_has(strategy->number, TRAIT_ATTENDED))
		why = "a stronger repair has failed";
	if (why == NULL && !policy_allows(&asked->policy, strategy->name))
		why = "not allowed by the policy";
	return why == NULL ? planner_lacks(asked, strategy->number) : why;
}

static void
assess_risk(const struct planner_input *asked, struct planner_arm *arm)
{
	const struct strategy *strategy = arm->strategy;
	enum strategy_takes takes = strategy_effect(strategy->number)->takes;
	bool node = takes == STRATEGY_TAKES_NODE;
	bool spare = asked->fault->class == FAULT_PLACEMENT_IDLE;
	struct risk_case risk = { .base = strategy->risk, .node = node,
		.slots_lost = takes == STRATEGY_TAKES_NOTHING || spare ? 0 :
		    asked->target_slots,
		.slots_needed = asked->needed_slots,
		.tried = arm->arm.tried, .undo = strategy->undo,
		.predicted = fault_kind_is_predicted(
		    (unsigned int)asked->fault->class),
		.voter = node && asked->voter, .is_leader = node &&
		    asked->is_leader,
		.lower_ppm = (int64_t)(1e6 * arm_lower_bound(&arm->arm)) };

	/*
	 * A preventive restart is charged only for the slots that the other
	 * replicas cannot make up.  Otherwise it would need two approvers even
	 * with a spare replica, and the outage would come first.
	 */
	if (risk.predicted && strategy->number == STRATEGY_BACKEND_RESTART &&
	    asked->ready_slots > asked->needed_slots)
		risk.slots_lost -= asked->ready_slots - asked->needed_slots;
	arm->risk = risk_of(&risk);
}

const struct row_arm *
planner_learned(const struct planner_input *asked, int64_t strategy)
{
	size_t i;

	if (!asked->fixed)
		return state_arm(asked->state, asked->fault->class, strategy);
	for (i = 0; i < asked->arm_count; i++)
		if (asked->arms[i].class == asked->fault->class &&
		    asked->arms[i].strategy == strategy)
			return &asked->arms[i];
	return NULL;
}

static struct planner_arm
arm_of(const struct planner_input *asked, const struct strategy *strategy)
{
	const struct row_arm *row = planner_learned(asked, strategy->number);

	return (struct planner_arm){ .strategy = strategy,
		.arm = row != NULL ? *row :
		    strategy_stats_new(asked->fault->class, strategy) };
}

/*
 * The score is the expected cost of a successful repair: the slot-seconds that
 * one attempt takes from service, divided by the success rate.
 */
static void
score_strategy(struct planner_arm *arm, struct draw *draw, bool steady)
{
	double a = (double)arm->arm.a_milli / 1000;
	double b = (double)arm->arm.b_milli / 1000;
	double cost = fmax(1, (double)arm->arm.cost_slot_s);

	/*
	 * Draw even if the mean is used, so that later strategies get the same
	 * random values.  An attended strategy does not compete by its score.
	 */
	if (strategy_has(arm->strategy->number, TRAIT_ATTENDED))
		steady = true;
	else
		arm->success = draw_beta(draw, a, b);
	if (steady || arm->risk.points > DRAW_RISK_MAX)
		arm->success = a / (a + b);
	arm->score = cost / fmax(arm->success, 1e-3);
}

static size_t
plans_of_fault(const struct planner_input *asked)
{
	const struct row_plan *plan;
	size_t count = 0;

	STATE_EACH(plan, asked->state, PLAN)
		count += plan->fault == asked->fault->id;
	return count;
}

static int
seed_generator(const struct planner_input *asked, struct draw *draw)
{
	char text[256];

	str_fmt(text, sizeof(text), "%s %lld %lld %zu", asked->seed,
	    (long long)asked->fault->id, (long long)asked->fault->flaps,
	    plans_of_fault(asked));
	return draw_seed(draw, text, strlen(text));
}

bool
planner_interrupts(const struct planner_input *asked,
    enum strategy_number strategy)
{
	return (asked->fault->class == FAULT_BACKEND_SLOW ||
	    asked->fault->class == FAULT_MODEL_OFFGPU ||
	    asked->fault->class == FAULT_GPU_VRAMLEAK) &&
	    strategy_effect(strategy)->needs == STRATEGY_NEEDS_RESTART;
}

bool
planner_overrides_stop(const struct planner_input *asked,
    enum strategy_number strategy)
{
	return asked->backend.owner_state == DROVER_OWNER_STATE_STOPPED &&
	    strategy_effect(strategy)->needs == STRATEGY_NEEDS_RESTART;
}

/* Return the approval that a plan with this strategy would need. */
static enum plan_mode
get_mode(const struct planner_input *asked, const struct planner_arm *arm)
{
	enum strategy_number strategy = arm->strategy->number;
	enum plan_mode mode = mode_of(&asked->policy, arm->risk.points,
	    asked->fault->confidence_ppm);

	if (mode < PLAN_MODE_MANUAL && (planner_interrupts(asked, strategy) ||
	    planner_overrides_stop(asked, strategy) ||
	    strategy_has(strategy, TRAIT_ATTENDED)))
		return PLAN_MODE_MANUAL;
	return mode;
}

/* Allow a random choice only of low-risk, automatic, non-disruptive plans. */
static bool
may_explore(const struct planner_input *asked, const struct planner_arm *arm)
{
	return arm->excluded == NULL && mode_of(&asked->policy,
	    arm->risk.points, asked->fault->confidence_ppm) ==
	    PLAN_MODE_AUTO && arm->risk.points <= DRAW_RISK_MAX &&
	    !planner_interrupts(asked, arm->strategy->number) &&
	    !strategy_has(arm->strategy->number, TRAIT_ATTENDED);
}

static void
choose_exploration(const struct planner_input *asked, struct planner_plan *plan,
    struct draw *draw)
{
	size_t may[PLANNER_ARMS_MAX], count = 0, i;
	double share = draw_share(draw), which = draw_share(draw);

	if (asked->wanted != STRATEGY_NONE || asked->steady ||
	    asked->is_mass_crash ||
	    asked->fault->severity > DROVER_SEVERITY_MINOR)
		return;
	for (i = 0; i < plan->arm_count; i++)
		if (may_explore(asked, &plan->arms[i]))
			may[count++] = i;
	if (count < 2 || share * 100 >= PLANNER_HOLDOUT_PERCENT)
		return;
	plan->explores = true;
	plan->chosen = may[(size_t)(which * (double)count)];
}

static int
evaluate_strategies(const struct planner_input *asked,
    struct planner_plan *plan)
{
	int64_t floor = history_failed_risk(asked);
	const struct strategy *strategy;
	struct planner_arm *arm;
	struct draw draw;
	size_t i;
	int error = seed_generator(asked, &draw);

	for (i = 0; error == 0 && i < PLANNER_ARMS_MAX; i++) {
		strategy = strategy_for((unsigned int)asked->fault->class, i);
		if (strategy == NULL)
			break;
		arm = &plan->arms[plan->arm_count++];
		*arm = arm_of(asked, strategy);
		assess_risk(asked, arm);
		score_strategy(arm, &draw, asked->steady);
		arm->excluded = find_exclusion(asked, strategy, i, floor);
		if (arm->excluded == NULL &&
		    history_backs_off(asked, strategy->number)) {
			arm->excluded = "a plan was withdrawn recently";
			plan->waits = true;
		}
	}
	if (error == 0)
		choose_exploration(asked, plan, &draw);
	return error;
}

/* Return the first eligible strategy that has the trait, or NULL. */
static const struct planner_arm *
find_with_trait(const struct planner_plan *plan, enum strategy_trait trait)
{
	const struct planner_arm *arm;

	for (arm = plan->arms; arm < plan->arms + plan->arm_count; arm++)
		if (arm->excluded == NULL &&
		    strategy_has(arm->strategy->number, trait))
			return arm;
	return NULL;
}

static const struct planner_arm *
find_wanted(const struct planner_input *asked, const struct planner_plan *plan)
{
	const struct planner_arm *arm;

	for (arm = plan->arms; arm < plan->arms + plan->arm_count; arm++)
		if (arm->strategy->number == asked->wanted &&
		    is_supported(asked, arm->strategy))
			return arm;
	return NULL;
}

/*
 * Return the restart if it is possible for one of several dead servers, or else
 * NULL.  If some of them were watched or failed over first, their restarts
 * would miss the batch and need another approval.
 */
static const struct planner_arm *
find_batch_restart(const struct planner_input *asked,
    const struct planner_plan *plan)
{
	const struct planner_arm *arm;

	for (arm = plan->arms; arm < plan->arms + plan->arm_count; arm++)
		if (asked->is_mass_crash && arm->excluded == NULL &&
		    arm->strategy->number == STRATEGY_BACKEND_RESTART)
			return arm;
	return NULL;
}

/* Return the ordinary strategy with the lowest expected cost, or NULL. */
static const struct planner_arm *
find_cheapest(const struct planner_input *asked,
    const struct planner_plan *plan)
{
	const struct planner_arm *arm, *best = find_batch_restart(asked, plan);

	if (best != NULL)
		return best;
	if (plan->explores)
		return &plan->arms[plan->chosen];
	for (arm = plan->arms; arm < plan->arms + plan->arm_count; arm++)
		if (arm->excluded == NULL &&
		    !strategy_has(arm->strategy->number, TRAIT_ATTENDED) &&
		    (best == NULL || arm->score < best->score))
			best = arm;
	return best;
}

/*
 * An operator should have to approve only one plan, so the last resort replaces
 * a strategy that would need approval too.  It does not replace an automatic
 * one, because nobody may be there to approve it.
 */
static const struct planner_arm *
find_best(const struct planner_input *asked, const struct planner_plan *plan,
    bool has_budget)
{
	const struct planner_arm *best = find_with_trait(plan, TRAIT_PREFERRED);
	const struct planner_arm *last = find_with_trait(plan,
	    TRAIT_LAST_RESORT);

	if (best != NULL)
		return best;
	best = has_budget ? find_cheapest(asked, plan) : NULL;
	if (best == NULL || last == NULL)
		return best != NULL ? best : last;
	if (get_mode(asked, best) >= PLAN_MODE_MANUAL ||
	    history_count_withdrawn(asked, best->strategy->number) >=
	    WITHDRAWN_MAX)
		return last;
	return best;
}

static int
choose_strategy(const struct planner_input *asked, struct planner_plan *plan,
    bool has_budget)
{
	const struct planner_arm *arm = asked->wanted != STRATEGY_NONE ?
	    find_wanted(asked, plan) : find_best(asked, plan, has_budget);

	if (arm == NULL)
		return -ENOENT;
	if (arm != &plan->arms[plan->chosen])
		plan->explores = false;
	plan->chosen = (size_t)(arm - plan->arms);
	return 0;
}

int64_t
planner_priority(const struct planner_input *asked)
{
	const struct row_fault *fault = asked->fault;
	int64_t ready = asked->ready_slots - asked->target_slots;
	struct priority_case priority = { .severity = fault->severity,
		.confidence_ppm = fault->confidence_ppm,
		.age_ms = asked->now_ms - fault->open_ms };

	priority.room_milli = asked->needed_slots > 0 ?
	    1000 * ready / asked->needed_slots : 1000;
	if (priority.room_milli < 1000)
		priority.impact_ppm = 1000 * (1000 - priority.room_milli);
	return priority_of(&priority);
}

static int
write_plan(const struct planner_input *asked, struct planner_plan *plan)
{
	const struct planner_arm *arm = &plan->arms[plan->chosen];

	planner_steps(asked, arm->strategy->number, plan);
	/* A requested strategy may have nothing to do. */
	if (plan->step_count == 0)
		return -ENOENT;
	plan->risk = arm->risk.points;
	plan->mode = get_mode(asked, arm);
	plan->cost_slot_s = arm->arm.cost_slot_s;
	/* Assume that an operator would need ten minutes to respond. */
	plan->gain_slot_s = 600 * MAX(asked->needed_slots, 1);
	plan->priority_milli = planner_priority(asked);
	planner_explain(asked, plan);
	return plan_text_write(plan->steps, plan->step_count,
	    state_meta(asked->state)->feature_level, plan->text,
	    sizeof(plan->text));
}

/*
 * Return whether the operator would want to know why a strategy was excluded.
 * One that needs a particular diagnosis applies to few faults.
 */
static bool
is_listed(const struct planner_input *asked, const struct planner_arm *arm)
{
	return !strategy_has(arm->strategy->number, TRAIT_PREFERRED) ||
	    asked->diagnosis.blames_settings;
}

/* If a setting would enable a strategy, name it and the fault's manual page. */
static bool
suggest_setting(const struct planner_input *asked,
    const struct planner_plan *plan, char reason[513])
{
	const struct fault_kind *kind = fault_kind_find(
	    (unsigned int)asked->fault->class);
	const char *missing;
	size_t i;

	for (i = 0; i < plan->arm_count; i++) {
		missing = asked->bars[i] != NULL || !policy_allows(
		    &asked->policy, plan->arms[i].strategy->name) ||
		    !is_listed(asked, &plan->arms[i]) ? NULL :
		    planner_lacks_setting(asked,
		    plan->arms[i].strategy->number);
		if (missing == NULL)
			continue;
		str_fmt(reason, 513, "see %s(7); cannot use %s: %s",
		    kind == NULL || kind->page[0] == '\0' ?
		    "drover-faults" : kind->page,
		    plan->arms[i].strategy->name, missing);
		return true;
	}
	return false;
}

static const char *
exclusion_of(const struct planner_arm *arm)
{
	return arm->excluded == NULL ? "not requested" : arm->excluded;
}

/*
 * List all strategies that are excluded for the same reason as the one at index
 * "first".  Append nothing if that reason has already been listed.
 */
static void
list_excluded(const struct planner_input *asked,
    const struct planner_plan *plan, size_t first, char reason[513])
{
	const char *why = exclusion_of(&plan->arms[first]), *separator = "";
	size_t i;

	if (!is_listed(asked, &plan->arms[first]))
		return;
	for (i = 0; i < first; i++) {
		if (!is_listed(asked, &plan->arms[i]))
			continue;
		if (strcmp(exclusion_of(&plan->arms[i]), why) == 0)
			return;
		separator = "; ";
	}
	/* This reason names the action itself. */
	if (why == planner_check_cause(asked)) {
		str_add(reason, 513, "%s%s", separator, why);
		return;
	}
	for (i = first; i < plan->arm_count; i++)
		if (is_listed(asked, &plan->arms[i]) &&
		    strcmp(exclusion_of(&plan->arms[i]), why) == 0)
			str_add(reason, 513, "%s%s", i == first ? separator :
			    ", ", plan->arms[i].strategy->name);
	str_add(reason, 513, ": %s", why);
}

static void
explain_no_plan(const struct planner_input *asked,
    struct planner_plan *plan, char reason[513])
{
	const char *refusal;
	size_t i;

	if (plan->arm_count == 0) {
		str_fmt(reason, 513,
		    "no repair strategy exists for this fault");
		return;
	}
	/* A setting that would allow a useless restart is no advice. */
	if (planner_check_cause(asked) == NULL &&
	    suggest_setting(asked, plan, reason))
		return;
	/* Start with the effector's refusal, which an operator can fix. */
	refusal = plan_refusal(asked->state, asked->fault);
	plan->cites_refusal = refusal[0] != '\0';
	str_fmt(reason, 513, "%s%s", refusal, refusal[0] == '\0' ? "" : "; ");
	for (i = 0; i < plan->arm_count; i++)
		list_excluded(asked, plan, i, reason);
}

int
planner_make(const struct planner_input *asked, struct planner_plan *plan)
{
	int64_t tried = history_count_attempts(asked, asked->again);
	int error;

	memset(plan, 0, sizeof(*plan));
	plan->waits = is_informational(asked->fault->class);
	error = evaluate_strategies(asked, plan);
	if (error != 0)
		return error;
	if (asked->wanted == STRATEGY_NONE &&
	    asked->diagnosis.cause == DIAGNOSIS_PENDING) {
		str_fmt(plan->reason, sizeof(plan->reason),
		    "the diagnosis has not finished");
		plan->waits = true;
		return -ENOENT;
	}
	if (asked->wanted == STRATEGY_NONE &&
	    asked->traffic.doubt == PLANNER_DOUBT_OUTDATED) {
		str_fmt(plan->reason, sizeof(plan->reason),
		    "no request has failed since the server was repaired");
		plan->waits = true;
		return -ENOENT;
	}
	error = choose_strategy(asked, plan, tried < PLANNER_TRIES_MAX);
	if (error != 0 && asked->wanted == STRATEGY_NONE &&
	    tried >= PLANNER_TRIES_MAX) {
		str_fmt(plan->reason, sizeof(plan->reason),
		    "the fault persists or has recurred after %lld plans "
		    "within an hour", (long long)tried);
		plan->waits = false;
		return -ENOENT;
	}
	if (error == 0)
		error = write_plan(asked, plan);
	if (error == -ENOENT)
		explain_no_plan(asked, plan, plan->reason);
	return error;
}

int
planner_entry(const struct planner_input *asked,
    const struct planner_plan *plan, struct entry *entry)
{
	const struct planner_arm *arm = &plan->arms[plan->chosen];
	int error;

	*entry = (struct entry){ .kind = ENTRY_PLAN_PROPOSE };
	error = entry_add_number(entry, ARGUMENT_FAULT, asked->fault->id);
	error |= entry_add_number(entry, ARGUMENT_REVISION,
	    asked->fault->revision);
	error |= entry_add_number(entry, ARGUMENT_STRATEGY,
	    arm->strategy->number);
	error |= entry_add_text(entry, ARGUMENT_STEPS, plan->text);
	error |= entry_add_number(entry, ARGUMENT_MODE, plan->mode);
	error |= entry_add_number(entry, ARGUMENT_RISK, plan->risk);
	error |= entry_add_number(entry, ARGUMENT_COST_SLOT_S,
	    plan->cost_slot_s);
	error |= entry_add_number(entry, ARGUMENT_GAIN_SLOT_S,
	    plan->gain_slot_s);
	error |= entry_add_number(entry, ARGUMENT_PRIORITY_MILLI,
	    MAX(plan->priority_milli, 0));
	error |= entry_add_text(entry, ARGUMENT_POLICY, asked->policy.name);
	error |= entry_add_number(entry, ARGUMENT_WAIT_MS,
	    asked->policy.veto_wait_ms);
	error |= entry_add_text(entry, ARGUMENT_REASON, plan->reason);
	error |= entry_add_text(entry, ARGUMENT_WHY, plan->why);
	error |= entry_add_text(entry, ARGUMENT_MEASUREMENTS,
	    plan->measurements);
	return error == 0 ? 0 : -E2BIG;
}

static bool
is_free(const struct cluster_state *state, const struct row_fault *fault)
{
	return !planner_ignores(fault->class) &&
	    state_hold_on(state, HOLD_VETO, fault->node) == NULL &&
	    state_hold_on(state, HOLD_VETO, fault->target) == NULL &&
	    state_plan_of(state, fault->id) == NULL &&
	    state_plan_on(state, fault->target) == NULL &&
	    cover_find(state, fault) == NULL;
}

bool
planner_wants(const struct cluster_state *state, const struct row_fault *fault)
{
	return fault->state == FAULT_STATE_OPEN && is_free(state, fault);
}

bool
planner_wants_again(const struct cluster_state *state,
    const struct row_fault *fault, int64_t now_ms)
{
	return fault->state == FAULT_STATE_ESCALATED &&
	    !state_is_silenced(state, fault, now_ms) &&
	    is_free(state, fault);
}
