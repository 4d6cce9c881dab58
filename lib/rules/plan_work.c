#include "detect/fault.h"
#include "lib/str.h"
#include "rules/batch.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"
#include "rules/typed.h"

bool
plan_is_asked(const struct row_plan *plan)
{
	return plan->class == 0;
}

bool
plan_has_availability(const struct cluster_state *state)
{
	return state_meta(state)->feature_level >= FEATURE_AVAILABILITY;
}

bool
plan_is_passive(const struct cluster_state *state, const struct row_plan *plan)
{
	return strategy_has(plan->strategy, TRAIT_OBSERVES) ||
	    (strategy_has(plan->strategy, TRAIT_WAITS) &&
	    plan_has_availability(state));
}

bool
plan_is_withdrawn(const struct row_plan *plan)
{
	return plan->verdict == PLAN_VERDICT_NONE &&
	    plan->end_code == PLAN_END_WITHDRAWN;
}

bool
plan_has_disrupted(const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct operation *operation;
	const struct row_step *step;
	int64_t n;

	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++) {
		operation = operation_find(step->operation);
		if (step->begin_ms != 0 && step->undo_of == 0 &&
		    operation != NULL && operation->disruptive &&
		    operation->by == BY_EFFECTOR)
			return true;
	}
	return false;
}

bool
plan_is_attempt(const struct row_plan *plan)
{
	return !plan_is_asked(plan) &&
	    !strategy_has(plan->strategy, TRAIT_WAITS) &&
	    !fault_kind_is_routine(plan->class);
}

/*
 * Return whether the strategy is a remedy for the fault class.  LATER_REMEDY
 * rows are ignored, because they differ between versions.
 */
static bool
is_remedy_of(int64_t class, int64_t number)
{
	const struct strategy *strategy;
	size_t i;

	for (i = 0; (strategy = strategy_of_class((unsigned int)class, i)) !=
	    NULL; i++)
		if ((int64_t)strategy->number == number)
			return true;
	return false;
}

bool
plan_is_attempt_for(const struct cluster_state *state,
    const struct row_plan *plan, int64_t class, const char *target,
    const char *device)
{
	const struct strategy_effect *effect = strategy_effect(plan->strategy);

	if (plan->start_ms <= 0 || !plan_is_attempt(plan) ||
	    strcmp(plan->target, target) != 0 ||
	    drill_of_plan(state, plan) != NULL)
		return false;
	if (state_meta(state)->feature_level < FEATURE_ATTEMPTS)
		return true;
	if (plan_has_availability(state) && plan_is_withdrawn(plan) &&
	    !plan_has_disrupted(state, plan))
		return false;
	if (plan->class != class && !is_remedy_of(class, plan->strategy))
		return false;
	/* A plan that disrupted the whole target counts for every device. */
	return strcmp(plan->device, device) == 0 ||
	    (effect != NULL && effect->takes != STRATEGY_TAKES_NOTHING);
}

bool
plan_bars_settings(const struct cluster_state *state,
    const struct row_plan *plan)
{
	return plan_is_acting(plan->state) && !plan_is_passive(state, plan) &&
	    (state_meta(state)->feature_level < FEATURE_PLACEMENT ||
	    (!strategy_has(plan->strategy, TRAIT_IGNORES_SETTINGS) &&
	    !fault_kind_is_placement(plan->class)));
}

bool
plan_is_lost(const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_node *node = state_node(state, plan->node);

	return plan_is_asked(plan) && node != NULL && node->state == NODE_DOWN;
}

bool
plan_awaits_successor(const struct row_plan *plan, int64_t now_ms)
{
	bool continues = plan->state == PLAN_STATE_SUCCEEDED ||
	    (strategy_has(plan->strategy, TRAIT_SURVIVES_FAILURE) &&
	    (plan->state == PLAN_STATE_FAILED ||
	    plan->state == PLAN_STATE_EXPIRED));

	return continues && plan_is_asked(plan) && plan->successor == 0 &&
	    now_ms - plan->end_ms < PLAN_DECIDE_MS &&
	    (plan->series_rest[0] != '\0' || (plan_is_drill(plan) &&
	    !strategy_has(plan->strategy, TRAIT_OBSERVES)));
}

static const char *
refusal_of(const struct cluster_state *state, const struct row_plan *plan)
{
	const char *refusal = "";
	const struct row_step *step;
	int64_t n;

	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++) {
		if (refusal[0] == '\0' && step->state == STEP_STATE_FAILED &&
		    step->code == STEP_CODE_REFUSED)
			refusal = step->result;
		/* Only the last stage can end a plan. */
		if (step->operation == OPERATION_REPAIR_CHECK)
			refusal = "";
	}
	return refusal;
}

const char *
plan_refusal(const struct cluster_state *state, const struct row_fault *fault)
{
	const struct row_plan *plan;
	size_t i;

	for (i = state_count(state, ROW_TABLE_PLAN); i-- > 0;) {
		plan = state_at(state, ROW_TABLE_PLAN, i);
		if (plan->fault == fault->id &&
		    plan->proposed_ms >= fault->since_ms &&
		    (plan->state == PLAN_STATE_FAILED ||
		    plan->state == PLAN_STATE_ROLLED_BACK))
			return refusal_of(state, plan);
	}
	return "";
}

int
plan_work_load(struct plan_work *work, struct applying *applying, int64_t id)
{
	const struct cluster_state *state = applying->state;

	memset(work, 0, sizeof(*work));
	work->applying = applying;
	work->before = state_plan(state, id);
	if (work->before == NULL)
		return refuse(applying, REPLY_NO_PLAN, "", id, 0);
	work->plan = *work->before;
	work->count = state_steps(state, id, work->steps, PLAN_STEPS_MAX);
	memcpy(work->steps_before, work->steps, sizeof(work->steps));
	work->fault_before = state_fault(state, work->plan.fault);
	if (work->fault_before != NULL)
		work->fault = *work->fault_before;
	return REPLY_OK;
}

struct row_step *
plan_work_step(struct plan_work *work, int64_t n)
{
	return n >= 0 && n < (int64_t)work->count ? &work->steps[n] : NULL;
}

void
plan_work_reason(struct plan_work *work, const char *why)
{
	if (work->plan.end_reason[0] == '\0')
		typed_set_end_reason(&work->plan, work->applying->state,
		    work->applying->entry, why);
}

/* Apply an event to the plan's fault, if it has one. */
static void
advance_fault(struct plan_work *work, enum fault_event event)
{
	struct row_fault *fault = &work->fault;
	enum fault_state next;

	if (work->fault_before == NULL)
		return;
	next = fault_next((enum fault_state)fault->state, event);
	if (next == FAULT_STATE_NONE)
		return;
	fault->state = next;
	if (event != FAULT_EVENT_HELPED)
		return;
	fault->end_ms = work->applying->now_ms;
	fault->end_wall_ms = work->applying->entry->wall_ms;
}

/* Isolating a target or relieving its load does not repair the fault. */
static enum fault_event
fault_event_of(int64_t strategy)
{
	if (strategy_relieves(strategy))
		return FAULT_EVENT_UNPLAN;
	return strategy_isolates(strategy) ? FAULT_EVENT_ESCALATE :
	    FAULT_EVENT_HELPED;
}

/* A rollback that restores service can run beside the fault's newer plan. */
static bool
has_newer_plan(const struct plan_work *work)
{
	const struct cluster_state *state = work->applying->state;
	const struct row_plan *newest = state_plan_of(state, work->plan.fault);

	return state_meta(state)->feature_level >= FEATURE_BOUNDARIES &&
	    newest != NULL && newest->id > work->plan.id;
}

static void
propagate_to_fault(struct plan_work *work, enum plan_event event)
{
	switch (event) {
	case PLAN_EVENT_PROPOSE:
		advance_fault(work, FAULT_EVENT_PLAN);
		break;
	case PLAN_EVENT_START:
		advance_fault(work, FAULT_EVENT_START);
		break;
	case PLAN_EVENT_ACTED:
		advance_fault(work, FAULT_EVENT_ACTED);
		break;
	case PLAN_EVENT_HELPED:
		advance_fault(work, fault_event_of(work->plan.strategy));
		break;
	case PLAN_EVENT_APPROVE:
	case PLAN_EVENT_BACK:
		break;
	default:
		if (!has_newer_plan(work))
			advance_fault(work, FAULT_EVENT_UNPLAN);
	}
}

/* Cancel the steps that have not begun, optionally with the undo steps. */
static void
cancel_steps(struct plan_work *work, bool undos)
{
	size_t i;

	for (i = 0; i < work->count; i++)
		if (undos || work->steps[i].undo_of == 0)
			(void)plan_step_go(work, &work->steps[i],
			    STEP_EVENT_CANCEL);
}

/* End the plan.  After a success, keep the undo steps for a later rollback. */
static void
finish_plan(struct plan_work *work, enum plan_event event)
{
	work->plan.end_ms = work->applying->now_ms;
	work->plan.end_wall_ms = work->applying->entry->wall_ms;
	work->plan.blocked_by = 0;
	if (event != PLAN_EVENT_HELPED)
		cancel_steps(work, true);
	if (work->plan.kept == 0)
		work->unlocks = true;
}

bool
plan_work_go(struct plan_work *work, enum plan_event event)
{
	enum plan_state next = plan_next((enum plan_state)work->plan.state,
	    event);

	if (next == PLAN_STATE_NONE)
		return false;
	work->plan.state = next;
	propagate_to_fault(work, event);
	if (event == PLAN_EVENT_APPROVE || event == PLAN_EVENT_REJECT)
		work->plan.decided_ms = work->applying->now_ms;
	if (event == PLAN_EVENT_START) {
		work->plan.start_ms = work->applying->now_ms;
		work->plan.blocked_by = 0;
		work->locks = true;
	}
	if (event == PLAN_EVENT_ACTED)
		work->plan.acted_ms = work->applying->now_ms;
	if (event == PLAN_EVENT_STUCK)
		work->plan.kept = 1;
	if (!plan_is_live(next))
		finish_plan(work, event);
	return true;
}

bool
plan_step_go(struct plan_work *work, struct row_step *step,
    enum step_event event)
{
	enum step_state next = step_next((enum step_state)step->state, event);

	if (next == STEP_STATE_NONE)
		return false;
	step->state = next;
	if (event == STEP_EVENT_BEGIN) {
		step->begin_ms = work->applying->now_ms;
		step->tries--;
	}
	if (next == STEP_STATE_DONE || next == STEP_STATE_FAILED)
		step->end_ms = work->applying->now_ms;
	return true;
}

static bool
is_undo(const struct row_step *step)
{
	return step->undo_of > 0;
}

/*
 * Return whether the step undoes a completed step, or an upgrade or a restore
 * of settings that may have been applied in part.
 */
static bool
is_due_undo(const struct plan_work *work, const struct row_step *step)
{
	const struct row_step *done;

	if (!is_undo(step))
		return false;
	done = &work->steps[step->undo_of - 1];
	return done->state == STEP_STATE_DONE ||
	    (done->operation == OPERATION_SETTINGS_RESTORE &&
	    done->begin_ms != 0) ||
	    (done->operation == OPERATION_BACKEND_UPGRADE &&
	    done->state == STEP_STATE_FAILED &&
	    done->code == STEP_CODE_UNKNOWN);
}

bool
plan_work_can_undo(const struct plan_work *work)
{
	size_t i;

	for (i = 0; i < work->count; i++)
		if (is_due_undo(work, &work->steps[i]))
			return true;
	return false;
}

bool
plan_work_has_begun(const struct plan_work *work)
{
	size_t i;

	for (i = 0; i < work->count; i++)
		if (work->steps[i].begin_ms != 0)
			return true;
	return false;
}

/* A step that was skipped because the fault cleared counts as completed. */
static bool
is_skipped(const struct row_step *step)
{
	return step->state == STEP_STATE_CANCELLED &&
	    step->code == STEP_CODE_SKIPPED;
}

static bool
is_complete(const struct plan_work *work, const struct row_step *step)
{
	return step->state == STEP_STATE_DONE || is_skipped(step) ||
	    (step->state == STEP_STATE_FAILED && stage_is_optional(work, step));
}

bool
plan_work_has_skipped(const struct plan_work *work)
{
	size_t i;

	if (stage_has_helped(work))
		return false;
	for (i = 0; i < work->count; i++)
		if (is_skipped(&work->steps[i]) &&
		    !stage_is_optional(work, &work->steps[i]))
			return true;
	return false;
}

/* Return the bit mask of completed steps. */
static int64_t
completed_steps(const struct plan_work *work)
{
	int64_t over = 0;
	size_t i;

	for (i = 0; i < work->count; i++)
		if (is_complete(work, &work->steps[i]))
			over |= INT64_C(1) << i;
	return over;
}

static bool
is_open_among(const struct plan_work *work, bool undos)
{
	size_t i;

	for (i = 0; i < work->count; i++)
		if (is_undo(&work->steps[i]) == undos &&
		    step_is_open(work->steps[i].state))
			return true;
	return false;
}

static bool
is_failed_among(const struct plan_work *work, bool undos)
{
	size_t i;

	for (i = 0; i < work->count; i++)
		if (is_undo(&work->steps[i]) == undos &&
		    work->steps[i].state == STEP_STATE_FAILED &&
		    !stage_is_optional(work, &work->steps[i]))
			return true;
	return false;
}

/*
 * Enable each step whose prerequisites are complete, within an inclusive range
 * of phases.  Returns whether all steps in that range are complete.
 */
static bool
enable_steps(struct plan_work *work, int64_t first, int64_t last)
{
	int64_t over = completed_steps(work);
	struct row_step *step;
	bool all = true;
	size_t i;

	for (i = 0; i < work->count; i++) {
		step = &work->steps[i];
		if (is_undo(step) || step->phase < first || step->phase > last)
			continue;
		if ((step->after & ~over) == 0)
			(void)plan_step_go(work, step, STEP_EVENT_ENABLE);
		all = all && is_complete(work, step);
	}
	return all;
}

static void
abort_plan(struct plan_work *work)
{
	cancel_steps(work, false);
	if (work->plan.verdict == PLAN_VERDICT_NONE)
		plan_learn(work, PLAN_VERDICT_NO_EFFECT);
	if (is_open_among(work, false) || plan_work_can_undo(work))
		(void)plan_work_go(work, PLAN_EVENT_BACK);
	else
		(void)plan_work_go(work, PLAN_EVENT_FAIL);
}

static void
settle_running(struct plan_work *work)
{
	stage_skip_steps(work);
	if (is_failed_among(work, false))
		abort_plan(work);
	else if (enable_steps(work, STEP_PHASE_CHECK, STEP_PHASE_VERIFY))
		(void)plan_work_go(work, PLAN_EVENT_ACTED);
}

/* After a successful repair, run the steps that restore capacity. */
static void
settle_restoring(struct plan_work *work)
{
	if (work->plan.verdict != PLAN_VERDICT_HELPED)
		return;
	if (is_failed_among(work, false)) {
		plan_work_reason(work, plan_message(work->applying,
		    PLAN_MESSAGE_NOT_RESTORED));
		work->plan.kept = 1;
		(void)plan_work_go(work, PLAN_EVENT_FAIL);
	} else if (enable_steps(work, STEP_PHASE_RESTORE, STEP_PHASE_RESTORE)) {
		(void)plan_work_go(work, PLAN_EVENT_HELPED);
	}
}

static struct row_step *
next_undo(struct plan_work *work)
{
	struct row_step *next = NULL, *step;
	size_t i;

	for (i = 0; i < work->count; i++) {
		step = &work->steps[i];
		if (is_due_undo(work, step) && !is_complete(work, step) &&
		    (next == NULL || step->undo_of > next->undo_of))
			next = step;
	}
	return next;
}

static void
settle_rollback(struct plan_work *work)
{
	struct row_step *next;

	cancel_steps(work, false);
	/* Wait for steps in progress, which cannot be interrupted. */
	if (is_open_among(work, false))
		return;
	if (is_failed_among(work, true)) {
		plan_work_reason(work, plan_message(work->applying,
		    PLAN_MESSAGE_NOT_UNDONE));
		(void)plan_work_go(work, PLAN_EVENT_STUCK);
		return;
	}
	next = next_undo(work);
	if (next == NULL)
		(void)plan_work_go(work, PLAN_EVENT_UNDONE);
	else
		(void)plan_step_go(work, next, STEP_EVENT_ENABLE);
}

void
plan_work_settle(struct plan_work *work)
{
	if (work->plan.state == PLAN_STATE_RUNNING)
		settle_running(work);
	if (work->plan.state == PLAN_STATE_VERIFYING)
		settle_restoring(work);
	if (work->plan.state == PLAN_STATE_ROLLING_BACK)
		settle_rollback(work);
}

static bool
needs_node(const struct row_step *step)
{
	const struct operation *operation = operation_find(step->operation);

	return operation != NULL && operation->disruptive;
}

/*
 * A disruptive step locks its node ("node/n1"), and any other its target.  The
 * plans of a batch lock only their targets, so that they can share a node.
 */
static void
lock_of(const struct row_step *step, bool in_batch, char resource[129])
{
	if (needs_node(step) && !in_batch)
		str_setf(resource, 129, "node/%s", step->node);
	else
		str_set(resource, 129, step->target);
}

static bool
is_lock_of_earlier(const struct plan_work *work, size_t n, const char *resource)
{
	char other[129];
	size_t i;

	for (i = 0; i < n; i++) {
		lock_of(&work->steps[i], batch_includes(&work->plan), other);
		if (strcmp(other, resource) == 0)
			return true;
	}
	return false;
}

static void
acquire_locks(struct plan_work *work)
{
	struct row_lock lock = { .plan = work->plan.id,
		.since_ms = work->applying->now_ms };
	size_t i;

	if (plan_is_passive(work->applying->state, &work->plan))
		return;
	for (i = 0; i < work->count; i++) {
		lock_of(&work->steps[i], batch_includes(&work->plan),
		    lock.resource);
		if (!is_lock_of_earlier(work, i, lock.resource))
			applying_put(work->applying, ROW_TABLE_LOCK, &lock);
	}
}

static void
release_locks(struct plan_work *work)
{
	const struct cluster_state *state = work->applying->state;
	const struct row_lock *lock;

	STATE_EACH(lock, state, LOCK)
		if (lock->plan == work->plan.id)
			applying_delete(work->applying, ROW_TABLE_LOCK, lock);
}

/* Return the ID of a plan of a batch that holds a lock on the node, or 0. */
static int64_t
find_batch_holder(const struct cluster_state *state, const char *node)
{
	const struct row_plan *holder;
	const struct row_lock *lock;

	STATE_EACH(lock, state, LOCK) {
		holder = state_plan(state, lock->plan);
		if (holder != NULL && batch_includes(holder) &&
		    strcmp(holder->node, node) == 0)
			return holder->id;
	}
	return 0;
}

int64_t
plan_lock_held(const struct cluster_state *state, const struct row_plan *plan,
    bool in_batch)
{
	const struct row_step *step;
	const struct row_lock *lock;
	int64_t holder = 0, n;
	char resource[129];

	for (n = 0; holder == 0 &&
	    (step = state_step(state, plan->id, n)) != NULL; n++) {
		/* A batch does not lock the node, but respects that lock. */
		lock_of(step, false, resource);
		lock = state_lock_on(state, resource);
		if (lock == NULL && in_batch)
			lock = state_lock_on(state, step->target);
		if (lock != NULL && lock->plan != plan->id)
			holder = lock->plan;
		else if (needs_node(step) && !in_batch)
			holder = find_batch_holder(state, step->node);
	}
	return holder;
}

void
plan_work_store(struct plan_work *work)
{
	struct applying *applying = work->applying;
	const struct row_step *step, *before;
	size_t i;

	if (work->before == NULL || !row_equal(ROW_TABLE_PLAN, work->before,
	    &work->plan))
		applying_put(applying, ROW_TABLE_PLAN, &work->plan);
	if (work->before == NULL ||
	    work->before->state != work->plan.state ||
	    work->before->blocked_by != work->plan.blocked_by)
		plan_audit(work);
	for (i = 0; i < work->count; i++) {
		step = &work->steps[i];
		before = &work->steps_before[i];
		if (work->before != NULL &&
		    row_equal(ROW_TABLE_STEP, before, step))
			continue;
		applying_put(applying, ROW_TABLE_STEP, step);
		plan_audit_step(work, step, before);
	}
	if (work->fault_before != NULL && !row_equal(ROW_TABLE_FAULT,
	    work->fault_before, &work->fault)) {
		applying_put(applying, ROW_TABLE_FAULT, &work->fault);
		plan_audit_fault(work);
	}
	/* A plan that starts and ends in the same entry never holds locks. */
	if (work->locks && !work->unlocks)
		acquire_locks(work);
	else if (work->unlocks && !work->locks)
		release_locks(work);
}

bool
plan_work_fault_gone(struct applying *applying,
    const struct row_fault *before, const struct row_fault *fault,
    bool is_intended)
{
	const struct row_plan *plan = state_plan_of(applying->state,
	    before->id);
	struct plan_work work;

	if (plan == NULL || plan_work_load(&work, applying, plan->id) !=
	    REPLY_OK)
		return false;
	plan_work_reason(&work, is_intended ?
	    "the fault was marked as intended" :
	    plan_message(applying, PLAN_MESSAGE_FAULT_GONE));
	if (!plan_work_go(&work, PLAN_EVENT_SUPERSEDE))
		return false;
	if (!is_intended)
		plan_learn_watched(applying, plan);
	work.fault = *fault;
	plan_work_store(&work);
	return true;
}
