/* Rules for rolling back plans. */
#include "rules/rollback.h"

#include <inttypes.h>
#include <string.h>

#include "lib/str.h"
#include "rules/batch.h"
#include "rules/strategy.h"

enum undo_selection {
	UNDO_ALL,
	UNDO_BEGUN,		/* steps that may have had an effect */
	UNDO_REACHABLE		/* steps whose node is not down */
};

static const struct guard_result passed = { GUARD_NONE, 0, 0 };

static bool
has_guards(const struct cluster_state *state)
{
	return state_meta(state)->feature_level >= FEATURE_BOUNDARIES;
}

/*
 * tune.undo restarts nothing for a router knob.  For any other knob it follows
 * a quarantine, which counts in its place.
 */
bool
rollback_step_disrupts(const struct cluster_state *state,
    const struct row_step *step)
{
	const struct operation *operation = operation_find(step->operation);

	return step->undo_of > 0 && operation != NULL &&
	    operation->disruptive && step->operation != OPERATION_TUNE_UNDO &&
	    state_step(state, step->plan, step->undo_of - 1)->begin_ms != 0;
}

static bool
is_node_down(const struct cluster_state *state, const char *name)
{
	const struct row_node *node = state_node(state, name);

	return node != NULL && node->state == NODE_DOWN;
}

/* Return whether one of the selected undo steps takes capacity away. */
static bool
undo_disrupts(const struct cluster_state *state, const struct row_plan *plan,
    enum undo_selection selection)
{
	const struct row_step *step;

	for (int64_t n = 0; (step = state_step(state, plan->id, n)) != NULL;
	    n++)
		if (rollback_step_disrupts(state, step) &&
		    (selection != UNDO_BEGUN || step->begin_ms != 0) &&
		    (selection != UNDO_REACHABLE ||
		    !is_node_down(state, step->node)))
			return true;
	return false;
}

bool
rollback_is_guarded(const struct cluster_state *state,
    const struct row_plan *plan)
{
	return has_guards(state) && plan->state == PLAN_STATE_SUCCEEDED &&
	    undo_disrupts(state, plan, UNDO_ALL);
}

bool
rollback_is_disrupting(const struct cluster_state *state,
    const struct row_plan *plan)
{
	return has_guards(state) && plan->state == PLAN_STATE_ROLLING_BACK &&
	    undo_disrupts(state, plan, UNDO_REACHABLE);
}

/* A restart, for example, has already ended its own quarantine. */
static bool
is_undone_by_plan(const struct cluster_state *state,
    const struct row_step *undo)
{
	const struct row_step *step;

	for (int64_t n = undo->undo_of;
	    (step = state_step(state, undo->plan, n)) != NULL; n++)
		if (step->undo_of == 0 && step->state == STEP_STATE_DONE &&
		    step->operation == undo->operation &&
		    strcmp(step->target, undo->target) == 0)
			return true;
	return false;
}

bool
rollback_has_effect(const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_step *step;

	if (plan->state != PLAN_STATE_SUCCEEDED)
		return plan_next((enum plan_state)plan->state,
		    PLAN_EVENT_BACK) != PLAN_STATE_NONE;
	for (int64_t n = 0; (step = state_step(state, plan->id, n)) != NULL;
	    n++)
		if (step->undo_of > 0 && state_step(state, plan->id,
		    step->undo_of - 1)->state == STEP_STATE_DONE &&
		    !is_undone_by_plan(state, step))
			return true;
	return false;
}

bool
rollback_is_waiting(const struct row_plan *plan)
{
	return plan->end_code == PLAN_END_ROLLBACK_WAITS ||
	    plan->end_code == PLAN_END_ROLLBACK_FORCED;
}

/*
 * Return whether a rollback takes capacity from another target, or has done so
 * within the given period.  One that waits for its node to return does not.
 */
static bool
follows_another(const struct guard_case *input, int64_t period_ms)
{
	const struct cluster_state *state = input->state;
	const struct row_plan *other;

	STATE_EACH(other, state, PLAN) {
		if (strcmp(other->target, input->plan->target) == 0)
			continue;
		if (other->state == PLAN_STATE_ROLLING_BACK ?
		    undo_disrupts(state, other, UNDO_REACHABLE) :
		    other->end_ms != 0 &&
		    input->now_ms - other->end_ms < period_ms &&
		    undo_disrupts(state, other, UNDO_BEGUN))
			return true;
	}
	return false;
}

bool
rollback_is_recent(const struct guard_case *input)
{
	return has_guards(input->state) &&
	    follows_another(input, ROLLBACK_PAUSE_MS);
}

static int64_t
get_fact(const struct guard_case *input, enum entry_fact_number number)
{
	const struct entry_fact *fact = entry_fact(input->entry, number, "");

	return fact == NULL ? 0 : fact->value;
}

/* The leader omits this fact while it does not know the target's state. */
static bool
is_measured(const struct entry *entry)
{
	return entry_fact(entry, FACT_TARGET_SLOTS, "") != NULL;
}

static bool
has_nothing_to_lose(const struct guard_case *input)
{
	return is_measured(input->entry) &&
	    get_fact(input, FACT_TARGET_SLOTS) == 0;
}

/*
 * Return the guard that delays a rollback.  G1 comes last, because the
 * remaining capacity is not known while another plan is changing it.
 */
static struct guard_result
find_obstacle(const struct guard_case *input)
{
	const struct row_plan *plan = input->plan;
	int64_t holder = plan_lock_held(input->state, plan,
	    batch_includes(plan));
	struct guard_result result = passed;

	if (holder != 0)
		return (struct guard_result){ GUARD_BUDGET, holder, 0 };
	/* A hold stops whatever would start without an operator's command. */
	if (input->entry->kind == ENTRY_PLAN_START)
		result = guard_ask_one(input, GUARD_HOLD);
	if (result.guard != GUARD_NONE || has_nothing_to_lose(input))
		return result;
	if (follows_another(input, ROLLBACK_PAUSE_MS +
	    get_fact(input, FACT_EVIDENCE_AGE)))
		return (struct guard_result){ GUARD_BUDGET, 1, 1 };
	result = guard_ask_one(input, GUARD_BUDGET);
	if (result.guard != GUARD_NONE ||
	    plan->end_code == PLAN_END_ROLLBACK_FORCED)
		return result;
	if (!is_measured(input->entry))
		return (struct guard_result){ GUARD_FRESH, INT64_MAX,
		    RULES_FACT_AGE_MS };
	return guard_risks_last_replica(input) ?
	    (struct guard_result){ GUARD_MIN_READY, 0, 1 } : passed;
}

/* The time limit does not run while the rollbacks ahead of it proceed. */
static bool
has_expired(const struct guard_case *input)
{
	return input->now_ms >= input->plan->decide_by_ms &&
	    !follows_another(input, PLAN_DECIDE_MS);
}

/* Return why a waiting rollback must be given up, or NULL. */
static const char *
why_abandoned(const struct guard_case *input)
{
	if (state_plan_of(input->state, input->plan->fault) != NULL)
		return "not rolled back, because the fault has another plan";
	/* It must not start when the node returns, on old measurements. */
	if (is_node_down(input->state, input->plan->node) &&
	    has_nothing_to_lose(input))
		return "not rolled back, because " PLAN_LOST;
	return has_expired(input) ? "not rolled back, because a guard blocked "
	    "it for 15 minutes" : NULL;
}

bool
rollback_is_due(const struct cluster_state *state, const struct row_plan *plan,
    const struct entry *entry, int64_t now_ms)
{
	struct row_step steps[PLAN_STEPS_MAX];
	const struct guard_case input = { .state = state, .entry = entry,
		.plan = plan, .steps = steps, .now_ms = now_ms,
		.count = state_steps(state, plan->id, steps, PLAN_STEPS_MAX) };

	return why_abandoned(&input) != NULL ||
	    (int64_t)find_obstacle(&input).guard != plan->blocked_by;
}

static struct guard_case
case_of(const struct plan_work *work)
{
	return (struct guard_case){ .state = work->applying->state,
		.entry = work->applying->entry, .plan = &work->plan,
		.steps = work->steps, .count = work->count,
		.now_ms = work->applying->now_ms };
}

static void
set_obstacle(struct row_plan *plan, struct guard_result obstacle)
{
	plan->blocked_by = obstacle.guard;
	plan->blocked_have = obstacle.have;
	plan->blocked_need = obstacle.need;
}

static void
stop_waiting(struct row_plan *plan)
{
	plan->end_code = PLAN_END_NONE;
	set_obstacle(plan, passed);
}

static void
begin_undoing(struct plan_work *work)
{
	if (work->plan.state == PLAN_STATE_SUCCEEDED)
		work->plan.end_ms = work->plan.end_wall_ms = 0;
	if (work->plan.state == PLAN_STATE_RUNNING &&
	    !plan_work_has_begun(work))
		(void)plan_work_go(work, PLAN_EVENT_SUPERSEDE);
	else
		(void)plan_work_go(work, PLAN_EVENT_BACK);
	plan_work_settle(work);
	plan_work_store(work);
}

/* Start a guarded rollback, or record the guard for which it waits. */
static int
start_or_wait(struct plan_work *work)
{
	const struct guard_case input = case_of(work);
	struct guard_result obstacle = find_obstacle(&input);

	if (obstacle.guard != GUARD_NONE) {
		set_obstacle(&work->plan, obstacle);
		plan_work_store(work);
		return refuse(work->applying, REPLY_OK, "waiting",
		    obstacle.have, obstacle.need);
	}
	stop_waiting(&work->plan);
	plan_learn_rollback(work);
	work->locks = true;
	begin_undoing(work);
	return REPLY_OK;
}

/* The measurements must not include a node that has since left service. */
static int
check_facts(struct applying *applying, bool forced)
{
	int64_t measured = applying->entry->measured_index;
	int64_t serving = state_meta(applying->state)->serving_index;

	if (forced || !is_measured(applying->entry) || measured >= serving)
		return REPLY_OK;
	return refuse(applying, REPLY_STALE_FACTS, "index", measured, serving);
}

static int
abandon_rollback(struct plan_work *work, const char *why)
{
	stop_waiting(&work->plan);
	put_text(work->plan.end_reason, why);
	plan_work_store(work);
	return REPLY_OK;
}

int
rollback_continue(struct plan_work *work)
{
	const struct guard_case input = case_of(work);
	int reply = check_facts(work->applying, false);
	const char *why = why_abandoned(&input);

	if (reply != REPLY_OK)
		return reply;
	return why != NULL ? abandon_rollback(work, why) : start_or_wait(work);
}

int
rollback_cancel(struct plan_work *work)
{
	return abandon_rollback(work, "the rollback was cancelled");
}

/* Accept the plan's target, or its ID with or without the prefix. */
static bool
names_plan(const char *typed, const struct row_plan *plan)
{
	char id[24];

	str_setf(id, sizeof(id), "P%" PRId64, plan->id);
	return strcmp(typed, plan->target) == 0 || strcmp(typed, id) == 0 ||
	    strcmp(typed, id + 1) == 0;
}

static void
set_reason(struct plan_work *work)
{
	work->plan.end_reason[0] = '\0';
	plan_work_reason(work, entry_text(work->applying->entry,
	    ARGUMENT_REASON));
}

static int
request_guarded(struct plan_work *work)
{
	struct applying *applying = work->applying;
	bool forced = entry_text(applying->entry, ARGUMENT_TYPED)[0] != '\0';
	const char *last = guard_last_copy(applying->entry);
	int reply = check_facts(applying, forced);

	if (reply != REPLY_OK)
		return reply;
	if (last != NULL && !forced)
		return refuse(applying, REPLY_LAST_COPY, last, 0, 1);
	set_reason(work);
	work->plan.end_code = forced ? PLAN_END_ROLLBACK_FORCED :
	    PLAN_END_ROLLBACK_WAITS;
	work->plan.decide_by_ms = applying->now_ms + PLAN_DECIDE_MS;
	applying_auditf(applying, "succeeded", forced ?
	    "rollback requested, even of a last replica" : "rollback requested",
	    "plan/%" PRId64, work->plan.id);
	return start_or_wait(work);
}

/* Return whether an active plan has locked the same target, or its node. */
static bool
is_target_busy(const struct plan_work *work)
{
	const struct cluster_state *state = work->applying->state;
	const struct strategy_effect *effect;
	const struct row_plan *holder;
	const struct row_lock *lock;

	STATE_EACH(lock, state, LOCK) {
		holder = state_plan(state, lock->plan);
		effect = holder == NULL || !plan_is_acting(holder->state) ?
		    NULL : strategy_effect(holder->strategy);
		if (effect != NULL &&
		    (strcmp(holder->target, work->plan.target) == 0 ||
		    (effect->takes == STRATEGY_TAKES_NODE &&
		    strcmp(holder->node, work->plan.node) == 0)))
			return true;
	}
	return false;
}

/* Return whether an undo step changes more than the shared state. */
static bool
undo_needs_effector(const struct plan_work *work)
{
	const struct operation *operation;

	for (size_t i = 0; i < work->count; i++) {
		operation = operation_find(work->steps[i].operation);
		if (work->steps[i].undo_of > 0 && operation != NULL &&
		    operation->by == BY_EFFECTOR)
			return true;
	}
	return false;
}

static bool
only_restores_service(const struct plan_work *work)
{
	return has_guards(work->applying->state) &&
	    !undo_disrupts(work->applying->state, &work->plan, UNDO_ALL);
}

/*
 * Take the locks for a rollback that needs no guards.  One that only restores
 * service does without them, unless two plans would then act on one server.
 */
static int
lock_unguarded(struct plan_work *work)
{
	int64_t holder = plan_lock_held(work->applying->state, &work->plan,
	    batch_includes(&work->plan));

	work->locks = holder == 0;
	if (holder == 0 || (only_restores_service(work) &&
	    !(undo_needs_effector(work) && is_target_busy(work))))
		return REPLY_OK;
	return refuse(work->applying, REPLY_GUARDED, "G2 budget", holder, 0);
}

static int
check_succeeded(struct plan_work *work)
{
	struct applying *applying = work->applying;
	const struct row_plan *other = state_plan_of(applying->state,
	    work->plan.fault);

	if (other != NULL && !only_restores_service(work))
		return refuse(applying, REPLY_PLANNED, "", other->id, 0);
	if (!plan_work_can_undo(work))
		return refuse(applying, REPLY_PLAN_STATE,
		    plan_message(applying, PLAN_MESSAGE_NOTHING_TO_UNDO), 0, 0);
	return REPLY_OK;
}

/* The leader also uses this entry, to withdraw a plan or to end a drill. */
int
apply_plan_rollback(struct applying *applying)
{
	const char *typed = entry_text(applying->entry, ARGUMENT_TYPED);
	bool by_operator = applying_role(applying) != ROLE_SYSTEM;
	struct plan_work work;
	int reply = plan_work_load(&work, applying,
	    entry_number(applying->entry, ARGUMENT_ID, 0));

	if (reply != REPLY_OK)
		return reply;
	if (work.plan.state == PLAN_STATE_ROLLING_BACK)
		return REPLY_UNCHANGED;
	if (plan_next((enum plan_state)work.plan.state, PLAN_EVENT_BACK) ==
	    PLAN_STATE_NONE)
		return refuse(applying, REPLY_PLAN_STATE,
		    plan_state_word(work.plan.state), 0, 0);
	if (typed[0] != '\0' && !names_plan(typed, &work.plan))
		return refuse(applying, REPLY_NOT_TYPED, work.plan.target, 0,
		    0);
	if (work.plan.state == PLAN_STATE_SUCCEEDED) {
		reply = check_succeeded(&work);
		if (reply == REPLY_OK && by_operator &&
		    rollback_is_guarded(applying->state, &work.plan))
			return request_guarded(&work);
		if (reply == REPLY_OK)
			reply = lock_unguarded(&work);
	}
	if (reply != REPLY_OK)
		return reply;
	if (rollback_is_waiting(&work.plan))
		stop_waiting(&work.plan);
	if (plan_has_availability(applying->state) && by_operator)
		plan_learn_rollback(&work);
	set_reason(&work);
	begin_undoing(&work);
	return REPLY_OK;
}
