#include "core/heal/policies.h"
#include "lib/util.h"

#include <string.h>

#include <drover/rows.h>

#include "config/knob.h"
#include "core/plan/history.h"
#include "core/plan/planner.h"
#include "core/plan/planner_parts.h"
#include "core/plan/strategies/ops.h"
#include "detect/fault.h"
#include "rules/guard.h"
#include "rules/plan_work.h"
#include "rules/target.h"

/* The confidence of a hang in which the server is idle. */
#define HANG_CONFIDENCE_PPM	950000

#define SETTING(name)							\
	offsetof(struct config, name), #name " is false"

/* The steps of a plan, and the one that is being checked. */
struct step_view {
	const char		*target;
	const struct row_step	*step, *end;
};

static bool
restarts_server(const struct step_view *view)
{
	switch (view->step->operation) {
	case OPERATION_BACKEND_RESTART:
	case OPERATION_SETTINGS_RESTORE:
	case OPERATION_NODE_REBOOT:
		return true;
	case OPERATION_TUNE_TRY:
		return !knob_sets_router(view->step->operand);
	default:
		return false;
	}
}

static bool
unloads_model(const struct step_view *view)
{
	return view->step->operation == OPERATION_MODEL_UNLOAD;
}

static bool
is_followed_by(const struct step_view *view, enum operation_number operation)
{
	for (const struct row_step *step = view->step; step < view->end; step++)
		if (step->operation == (int64_t)operation && step->undo_of == 0)
			return true;
	return false;
}

/* A quarantine or drain that ends with its plan only protects the requests. */
static bool
sheds_load(const struct step_view *view)
{
	switch (view->step->operation) {
	case OPERATION_LIMIT_LOWER:
		return true;
	case OPERATION_QUARANTINE:
		return !is_followed_by(view, OPERATION_RELEASE);
	case OPERATION_DRAIN:
		return !is_followed_by(view, OPERATION_UNDRAIN);
	default:
		return false;
	}
}

static bool
loads_elsewhere(const struct step_view *view)
{
	return view->step->operation == OPERATION_MODEL_LOAD &&
	    strcmp(view->step->target, view->target) != 0;
}

/* Settings that forbid a kind of step when they are false. */
static const struct {
	bool		(*matches)(const struct step_view *view);
	size_t		 offset;
	const char	*why;
} switches[] = {
	{ restarts_server,
	    SETTING(fault_tolerance.self_healing.service_restart) },
	{ unloads_model,
	    SETTING(fault_tolerance.self_healing.resource_reallocation) },
	{ sheds_load,
	    SETTING(fault_tolerance.self_healing.load_redistribution) },
	{ loads_elsewhere,
	    SETTING(fault_tolerance.self_healing.enable_failover) },
};

static const struct {
	size_t		 offset;
	const char	*why;
} foresight[] = {
	{ SETTING(fault_tolerance.self_healing.enable_predictive) },
	{ SETTING(fault_tolerance.self_healing.enable_proactive) },
}, tuning[] = {
	{ SETTING(fault_tolerance.enabled) },
	{ SETTING(fault_tolerance.self_healing.enabled) },
	{ SETTING(fault_tolerance.config_adaptation.enabled) },
};

static bool
is_on(const struct config *config, size_t offset)
{
	return *(const bool *)((const char *)config + offset);
}

/* Return the reason why predicted faults are not healed, or NULL. */
static const char *
bar_predicted(const struct config *config, unsigned int class)
{
	size_t i;

	for (i = 0; fault_kind_is_predicted(class) &&
	    i < ARRAY_SIZE(foresight); i++)
		if (!is_on(config, foresight[i].offset))
			return foresight[i].why;
	return NULL;
}

const char *
policies_check_strategy(const struct config *config, unsigned int class,
    enum strategy_number strategy)
{
	size_t i;

	for (i = 0; strategy == STRATEGY_TUNE && i < ARRAY_SIZE(tuning); i++)
		if (!is_on(config, tuning[i].offset))
			return tuning[i].why;
	return bar_predicted(config, class);
}

/* Undo steps are exempt, because a plan that has acted must be undoable. */
const char *
policies_check_steps(const struct config *config, const char *target,
    const struct row_step *steps, size_t count)
{
	struct step_view view = { .target = target, .end = steps + count };

	for (size_t i = 0; i < ARRAY_SIZE(switches); i++) {
		if (is_on(config, switches[i].offset))
			continue;
		for (view.step = steps; view.step < view.end; view.step++)
			if (view.step->undo_of == 0 &&
			    switches[i].matches(&view))
				return switches[i].why;
	}
	return NULL;
}

const char *
policies_check_plan(const struct config *config,
    const struct cluster_state *state, const struct row_plan *plan)
{
	struct row_step steps[PLAN_STEPS_MAX];
	const char *why = policies_check_strategy(config,
	    (unsigned int)plan->class, (enum strategy_number)plan->strategy);

	return why != NULL ? why : policies_check_steps(config, plan->target,
	    steps, state_steps(state, plan->id, steps, PLAN_STEPS_MAX));
}

static bool
are_all_switches_on(const struct config *config)
{
	for (size_t i = 0; i < ARRAY_SIZE(switches); i++)
		if (!is_on(config, switches[i].offset))
			return false;
	return true;
}

/* Bar the first strategy with a forbidden step.  Returns false if none has. */
static bool
bar_next_strategy(const struct config *config, struct planner_input *input)
{
	const struct strategy_ops *ops;
	const struct strategy *strategy;
	struct planner_plan plan;

	for (size_t i = 0; i < PLANNER_ARMS_MAX && (strategy = strategy_for(
	    (unsigned int)input->fault->class, i)) != NULL; i++) {
		ops = strategy_get_ops(strategy->number);
		if (input->bars[i] != NULL ||
		    (ops->check != NULL && ops->check(input) != NULL))
			continue;
		planner_steps(input, strategy->number, &plan);
		input->bars[i] = policies_check_steps(config,
		    input->fault->target, plan.steps, plan.step_count);
		if (input->bars[i] != NULL)
			return true;
	}
	return false;
}

/* Barring one strategy can make another apply, so start over after each. */
void
policies_bar_strategies(const struct config *config,
    struct planner_input *input)
{
	if (are_all_switches_on(config))
		return;
	while (bar_next_strategy(config, input))
		continue;
}

static bool
is_too_doubtful(const struct config *config, const struct row_fault *fault)
{
	return (double)fault->confidence_ppm <
	    1e6 * config->fault_tolerance.self_healing.healing_threshold;
}

/*
 * Return true for a predicted class whose only strategy is to watch.  Such a
 * fault gets no plan, because the plan would time out and escalate the fault
 * long before the predicted time.
 */
static bool
is_watch_only_prediction(unsigned int class)
{
	const struct strategy *strategy;
	size_t i;

	for (i = 0; (strategy = strategy_for(class, i)) != NULL; i++)
		if (!strategy_has(strategy->number, TRAIT_WAITS))
			return false;
	return fault_kind_is_predicted(class);
}

bool
policies_ignore(const struct config *config, const struct row_fault *fault)
{
	/* Restored settings are a reminder, and leave nothing to repair. */
	return planner_ignores(fault->class) ||
	    fault->class == FAULT_SETTINGS_RESTORED ||
	    is_watch_only_prediction((unsigned int)fault->class) ||
	    !config->fault_tolerance.enabled ||
	    !config->fault_tolerance.self_healing.enabled ||
	    bar_predicted(config, (unsigned int)fault->class) != NULL ||
	    is_too_doubtful(config, fault);
}

int64_t
policies_monitoring_ms(const struct config *config)
{
	return (int64_t)
	    config->fault_tolerance.self_healing.monitoring_interval_ms;
}

int64_t
policies_learning_ms(const struct config *config)
{
	return (int64_t)
	    config->fault_tolerance.self_healing.learning_interval_ms;
}

bool
policies_is_early(const struct config *config,
    const struct cluster_state *state, const struct row_fault *fault,
    int64_t now_ms)
{
	int64_t interval_ms = (int64_t)
	    config->fault_tolerance.self_healing.healing_interval_ms;
	const struct row_plan *plan;
	size_t i;

	for (i = 0; interval_ms > 0 &&
	    i < state_count(state, ROW_TABLE_PLAN); i++) {
		plan = state_at(state, ROW_TABLE_PLAN, i);
		if (plan_is_attempt(plan) && plan->start_ms != 0 &&
		    (!plan_is_withdrawn(plan) || history_is_relapse(plan)) &&
		    now_ms - plan->start_ms < interval_ms &&
		    strcmp(plan->target, fault->target) == 0)
			return true;
	}
	return false;
}

/* Return whether the configuration lets a hung server restart unattended. */
static bool
restarts_at_once(const struct config *config)
{
	const struct strategy *restart =
	    strategy_find(STRATEGY_BACKEND_RESTART);
	struct policy policy = policies_find(config, "backend.stuck");
	struct row_fault fault = { .class = FAULT_BACKEND_STUCK,
		.confidence_ppm = HANG_CONFIDENCE_PPM };
	struct risk_case untried = { .base = restart->risk };

	return mode_of(&policy, risk_of(&untried).points,
	    fault.confidence_ppm) == PLAN_MODE_AUTO &&
	    policy_allows(&policy, restart->name) &&
	    !policies_ignore(config, &fault) &&
	    config->fault_tolerance.self_healing.service_restart &&
	    config->fault_tolerance.self_healing.healing_interval_ms == 0;
}

bool
policies_repair_at_once(const struct config *config,
    const struct cluster_state *state, const struct drover_backend_row *row,
    int64_t now_ms)
{
	struct row_plan plan = { .class = FAULT_BACKEND_STUCK,
		.strategy = STRATEGY_BACKEND_RESTART };
	const struct guard_case input = { .state = state, .plan = &plan,
		.now_ms = now_ms };
	const struct row_hold *hold;

	if ((row->repair != DROVER_REPAIR_COMMAND &&
	    row->repair != DROVER_REPAIR_UNIT &&
	    row->repair != DROVER_REPAIR_HOOK &&
	    row->repair != DROVER_REPAIR_CONTAINER) ||
	    !restarts_at_once(config))
		return false;
	target_of_backend(plan.target, row->node, row->name);
	/* Unlike G10, count silences, because a silenced fault gets no plan. */
	STATE_EACH(hold, state, HOLD)
		if (hold->until_ms > now_ms &&
		    target_is_held(hold->scope, row->node, plan.target))
			return false;
	return guard_ask_one(&input, GUARD_ATTEMPTS).guard == GUARD_NONE;
}

bool
policies_get(const struct config *config, size_t i, struct policy *policy,
    const char **pattern)
{
	const struct config_policy_entry *entry;

	if (i > config->policy_count)
		return false;
	if (i < config->policy_count) {
		entry = &config->policies[i];
		*policy = (struct policy){ .name = entry->name,
			.stage = (enum policy_stage)entry->stage,
			.auto_below = (int64_t)entry->auto_below,
			.veto_below = (int64_t)entry->veto_below,
			.two_from = (int64_t)entry->two_from,
			.veto_wait_ms = (int64_t)entry->veto_wait_ms,
			.allow = entry->allow };
		*pattern = entry->class;
		return true;
	}
	*policy = (struct policy){ .name = "default",
		.stage = POLICY_PROPOSE, .auto_below = 20, .veto_below = 40,
		.two_from = 60, .veto_wait_ms = 120000, .allow = "" };
	*pattern = "*";
	return true;
}

struct policy
policies_find(const struct config *config, const char *class)
{
	struct policy policy = { .name = "" };
	const char *pattern;
	size_t i;

	for (i = 0; policies_get(config, i, &policy, &pattern); i++)
		if (fault_class_matches(pattern, class))
			break;
	return policy;
}
