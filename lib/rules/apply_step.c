/*
 * Rules for executing steps; see docs/dev/healing.md 3.5.  A step has no effect
 * until its step.begin entry has been applied.  An entry with an outdated
 * attempt number or fencing token is refused.
 */
#include <inttypes.h>

#include "detect/fault.h"
#include "lib/str.h"
#include "rules/guard.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"
#include "rules/typed.h"
#include "text/stored/stored_text.h"

/* Time allowed for probing a step whose outcome is unknown. */
#define PROBE_MS	60000

/*
 * Steps that change only the shared state.  The state machine executes them in
 * the entry that dispatches them, so they take effect exactly once.
 */

#define LIMIT_ALL_PPM	1000000
/* limit.lower reduces the limit to 70%. */
#define LIMIT_LOWER_NUM	7
#define LIMIT_LOWER_DEN	10

static struct row_curb
curb_of(const struct plan_work *work, const char *target)
{
	const struct row_curb *before = state_curb(work->applying->state,
	    target);
	struct row_curb curb = { .limit_ppm = LIMIT_ALL_PPM };

	put_text(curb.target, target);
	return before != NULL ? *before : curb;
}

/* Store the restriction, or delete its row if nothing is restricted. */
static void
put_curb(struct plan_work *work, struct row_curb *curb)
{
	curb->since_ms = work->applying->now_ms;
	if (curb->quarantined == 0 && curb->limit_ppm == LIMIT_ALL_PPM) {
		if (state_curb(work->applying->state, curb->target) != NULL)
			applying_delete(work->applying, ROW_TABLE_CURB, curb);
		return;
	}
	applying_put(work->applying, ROW_TABLE_CURB, curb);
}

static int
finish(const struct plan_work *work, char result[257], const char *legacy,
    const char *current)
{
	str_set(result, 257, applying_words(work->applying, legacy, current));
	return STEP_CODE_DONE;
}

/*
 * Return whether restarting the backend resolves the fault for which this plan
 * quarantined it.
 */
static bool
is_for_restart(const struct row_plan *holder)
{
	return holder->class == FAULT_BACKEND_STUCK ||
	    holder->class == FAULT_BACKEND_CRASH;
}

/*
 * Return the plan that quarantined the target for a different fault, provided
 * that it can still be rolled back to release the target.  Otherwise return
 * NULL.
 */
static const struct row_plan *
holder_of(const struct plan_work *work, const struct row_curb *curb)
{
	const struct cluster_state *state = work->applying->state;
	const struct row_plan *holder = state_plan(state, curb->quarantined);

	return holder == NULL || holder->fault == work->plan.fault ||
	    (plan_is_asked(&work->plan) && is_for_restart(holder)) ||
	    state_meta(state)->feature_level < FEATURE_SEATS ||
	    plan_next((enum plan_state)holder->state, PLAN_EVENT_BACK) ==
	    PLAN_STATE_NONE ? NULL : holder;
}

/* Return whether the plan has quarantined the target, and not released it. */
static bool
needs_quarantine(const struct cluster_state *state, const struct row_plan *plan,
    const char *target)
{
	const struct row_step *step;
	int balance = 0;

	for (int64_t n = 0; (step = state_step(state, plan->id, n)) != NULL;
	    n++)
		if (step->state == STEP_STATE_DONE &&
		    strcmp(step->target, target) == 0)
			balance += (step->operation == OPERATION_QUARANTINE) -
			    (step->operation == OPERATION_RELEASE);
	return balance > 0;
}

/*
 * Return another active plan that relies on the quarantine, or NULL.  There can
 * be one because a rollback that ends a quarantine does not wait for locks.
 */
static const struct row_plan *
find_heir(const struct plan_work *work, const struct row_curb *curb)
{
	const struct cluster_state *state = work->applying->state;
	const struct row_plan *plan;

	if (state_meta(state)->feature_level < FEATURE_BOUNDARIES ||
	    curb->quarantined == 0)
		return NULL;
	STATE_EACH(plan, state, PLAN)
		if (plan->id != work->plan.id && plan_is_acting(plan->state) &&
		    needs_quarantine(state, plan, curb->target))
			return plan;
	return NULL;
}

static int
release_target(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	struct row_curb curb = curb_of(work, step->target);
	const struct row_plan *holder = holder_of(work, &curb);

	if (holder == NULL && (holder = find_heir(work, &curb)) != NULL) {
		curb.quarantined = holder->id;
		put_curb(work, &curb);
	}
	if (holder != NULL) {
		str_setf(result, 257, applying_words(work->applying,
		    "plan %" PRId64 " goes on holding it back",
		    "still quarantined by plan %" PRId64), holder->id);
		return STEP_CODE_DONE;
	}
	curb.quarantined = 0;
	put_curb(work, &curb);
	return finish(work, result, "it takes requests again",
	    "the backend accepts requests again");
}

static int
drain_node(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	struct applying *applying = work->applying;
	const struct row_node *before = state_node(applying->state,
	    step->target);
	char who[65];

	if (before == NULL || before->drain != DRAIN_NONE) {
		str_set(result, 257, before == NULL ?
		    "there is no such node" : applying_words(applying,
		    "it is drained by another", "the node is already drained"));
		return STEP_CODE_REFUSED;
	}
	str_setf(who, sizeof(who), "plan/%" PRId64, work->plan.id);
	node_drain_by(applying, before, who, work->plan.reason,
	    applying->now_ms + step->timeout_ms);
	return -1;
}

static int
undrain_node(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	const struct row_node *before = state_node(work->applying->state,
	    step->target);
	char who[65];

	str_setf(who, sizeof(who), "plan/%" PRId64, work->plan.id);
	/* Leave the drain in place if an operator has taken it over. */
	if (before == NULL || before->drain == DRAIN_NONE ||
	    strcmp(before->drain_who, who) != 0) {
		return finish(work, result, "it is not drained by this plan",
		    "the node was not drained by this plan");
	}
	node_undrain_by(work->applying, before);
	return finish(work, result, "it is in service",
	    "the node is back in service");
}

static int
roll_back_setting(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	const struct row_setting *setting = state_setting(
	    work->applying->state, step->operand);

	if (setting == NULL) {
		str_setf(result, 257, "there is no such setting");
		return STEP_CODE_REFUSED;
	}
	applying_delete(work->applying, ROW_TABLE_SETTING, setting);
	stored_format(result, 257, applying_words(work->applying,
	    "%.*s is %.*s no more", "%.*s was reset from %.*s"),
	    60, setting->name, 150, setting->value);
	return STEP_CODE_DONE;
}

/*
 * Execute a step and describe the outcome in result.  Returns an enum
 * step_code, or -1 for a drain, which continues until a later entry ends it.
 */
static int
step_effect(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	struct row_curb curb = curb_of(work, step->target);

	switch (step->operation) {
	case OPERATION_WATCH:
		return finish(work, result, "it is watched",
		    "monitoring the fault");
	case OPERATION_LIMIT_LOWER:
		curb.limit_ppm = curb.limit_ppm * LIMIT_LOWER_NUM /
		    LIMIT_LOWER_DEN;
		put_curb(work, &curb);
		str_setf(result, 257, applying_words(work->applying,
		    "limit is %" PRId64 " %% of the usual one",
		    "the limit is now %" PRId64 " %% of normal"),
		    curb.limit_ppm / 10000);
		return STEP_CODE_DONE;
	case OPERATION_LIMIT_RESTORE:
		curb.limit_ppm = LIMIT_ALL_PPM;
		put_curb(work, &curb);
		return finish(work, result, "limit is the usual one",
		    "the normal limit was restored");
	case OPERATION_QUARANTINE:
		if (curb.quarantined == 0)
			curb.quarantined = work->plan.id;
		put_curb(work, &curb);
		str_setf(result, 257, "no new requests");
		return STEP_CODE_DONE;
	case OPERATION_RELEASE:
		return release_target(work, step, result);
	case OPERATION_DRAIN:
		return drain_node(work, step, result);
	case OPERATION_UNDRAIN:
		return undrain_node(work, step, result);
	case OPERATION_CONF_ROLLBACK:
		return roll_back_setting(work, step, result);
	default:
		(void)finish(work, result, "the rules cannot do it",
		    "unsupported operation");
		return STEP_CODE_REFUSED;
	}
}

/* Apply the entries about steps. */

/*
 * Undo, restore and non-disruptive steps bypass all guards.  An operator's
 * rollback is checked as a whole, before it starts (invariant R5).
 */
static bool
bypasses_guards(const struct row_step *step)
{
	const struct operation *operation = operation_find(step->operation);

	return step->undo_of > 0 || step->phase == STEP_PHASE_RESTORE ||
	    operation == NULL || !operation->disruptive;
}

static int
load_step(struct plan_work *work, struct applying *applying,
    struct row_step **step)
{
	const struct entry *entry = applying->entry;
	int64_t id = entry_number(entry, ARGUMENT_ID, 0);
	int64_t n = entry_number(entry, ARGUMENT_STEP, -1);
	int reply = plan_work_load(work, applying, id);

	if (reply != REPLY_OK)
		return reply;
	*step = plan_work_step(work, n);
	if (*step == NULL)
		return refuse(applying, REPLY_BAD_FIELD, "step", n,
		    (int64_t)work->count);
	return REPLY_OK;
}

static int
refuse_step(struct applying *applying, const struct row_step *step)
{
	return refuse(applying, REPLY_STEP_STATE,
	    step_state_word(step->state), step->n, 0);
}

/* Accept only the most recently dispatched attempt. */
static int
check_attempt(struct applying *applying, const struct row_step *step)
{
	const struct entry *entry = applying->entry;
	int64_t attempt = entry_number(entry, ARGUMENT_ATTEMPT, 0);
	int64_t token = entry_number(entry, ARGUMENT_TOKEN, 0);

	if (attempt != step->attempt || token != step->token)
		return refuse(applying, REPLY_STALE_ATTEMPT, "", token,
		    step->token);
	return REPLY_OK;
}

static int
check_guards(struct plan_work *work, const struct row_step *step)
{
	struct applying *applying = work->applying;
	int64_t measured = applying->entry->measured_index;
	int64_t serving = state_meta(applying->state)->serving_index;
	struct guard_result response;

	if (bypasses_guards(step))
		return REPLY_OK;
	/*
	 * The measurements may include a node that has since left service.
	 * Refuse, so that the leader measures again and retries.
	 */
	if (plan_has_availability(applying->state) && measured < serving)
		return refuse(applying, REPLY_STALE_FACTS, "index", measured,
		    serving);
	response = guard_ask(&(struct guard_case){ .state = applying->state,
		.entry = applying->entry, .plan = &work->plan,
		.steps = work->steps, .count = work->count,
		.now_ms = applying->now_ms, .running = true });
	if (response.guard == GUARD_NONE)
		return REPLY_OK;
	return refuse(applying, REPLY_GUARDED,
	    guard_find(response.guard)->name, response.have, response.need);
}

static void
end_step(struct plan_work *work, struct row_step *step, int64_t code,
    const char *result)
{
	enum step_event event = STEP_EVENT_LOSE;

	step->code = code;
	typed_set_result(step, work->applying->entry, result);
	if (code == STEP_CODE_DONE)
		event = STEP_EVENT_SUCCEED;
	else if (code == STEP_CODE_REFUSED)
		event = STEP_EVENT_FAIL;
	else if (code == STEP_CODE_NOT_NOW)
		event = step->tries > 0 ? STEP_EVENT_RETRY : STEP_EVENT_FAIL;
	if ((event == STEP_EVENT_FAIL || event == STEP_EVENT_LOSE) &&
	    !stage_is_optional(work, step))
		plan_work_reason(work, step->result);
	(void)plan_step_go(work, step, event);
	step->deadline_ms = event == STEP_EVENT_LOSE ?
	    work->applying->now_ms + PROBE_MS : 0;
}

/* Execute a step that changes only the shared state, within this entry. */
static void
execute_step(struct plan_work *work, struct row_step *step)
{
	char result[257] = "";
	int code;

	(void)plan_step_go(work, step, STEP_EVENT_BEGIN);
	code = step_effect(work, step, result);
	if (code < 0)
		step->deadline_ms = work->applying->now_ms +
		    step->timeout_ms + STEP_CLAIM_MS;
	else
		end_step(work, step, code, result);
}

/* Skip a disruptive step before its dispatch if the fault has cleared. */
static bool
should_skip(const struct applying *applying, const struct row_step *step)
{
	const struct entry_fact *gone = entry_fact(applying->entry,
	    FACT_FAULT_GONE, NULL);

	return gone != NULL && gone->value != 0 && step->attempt == 0 &&
	    !bypasses_guards(step);
}

int
apply_step_dispatch(struct applying *applying)
{
	const struct operation *operation;
	struct plan_work work;
	struct row_step *step;
	int reply = load_step(&work, applying, &step);

	if (reply != REPLY_OK)
		return reply;
	if (!plan_is_acting(work.plan.state) || step->state != STEP_STATE_READY)
		return refuse_step(applying, step);
	operation = operation_find(step->operation);
	if (should_skip(applying, step)) {
		step->code = STEP_CODE_SKIPPED;
		typed_set_result(step, applying->entry, plan_message(applying,
		    PLAN_MESSAGE_SKIPPED));
		(void)plan_step_go(&work, step, STEP_EVENT_CANCEL);
	} else {
		if (operation->by == BY_STATE)
			reply = check_guards(&work, step);
		if (reply != REPLY_OK)
			return reply;
		(void)plan_step_go(&work, step, STEP_EVENT_DISPATCH);
		step->attempt++;
		step->token = applying->index;
		step->deadline_ms = applying->now_ms + STEP_CLAIM_MS;
		if (operation->by == BY_STATE)
			execute_step(&work, step);
	}
	plan_work_settle(&work);
	plan_work_store(&work);
	return REPLY_OK;
}

int
apply_step_begin(struct applying *applying)
{
	struct plan_work work;
	struct row_step *step;
	int reply = load_step(&work, applying, &step);

	if (reply == REPLY_OK)
		reply = check_attempt(applying, step);
	if (reply != REPLY_OK)
		return reply;
	/* The effector is retrying because it did not get the response. */
	if (step->state == STEP_STATE_RUNNING)
		return REPLY_UNCHANGED;
	if (!plan_is_acting(work.plan.state) ||
	    step->state != STEP_STATE_DISPATCHED ||
	    applying->now_ms > step->deadline_ms)
		return refuse_step(applying, step);
	reply = check_guards(&work, step);
	if (reply != REPLY_OK)
		return reply;
	(void)plan_step_go(&work, step, STEP_EVENT_BEGIN);
	step->deadline_ms = applying->now_ms + step->timeout_ms + STEP_CLAIM_MS;
	plan_work_store(&work);
	return REPLY_OK;
}

/* Handle an effector's result for a step that never began. */
static void
end_unbegun(struct plan_work *work, struct row_step *step, int64_t code,
    const char *result)
{
	step->code = code;
	typed_set_result(step, work->applying->entry, result);
	if (code == STEP_CODE_REFUSED && !stage_is_optional(work, step))
		plan_work_reason(work, step->result);
	(void)plan_step_go(work, step, code == STEP_CODE_REFUSED ?
	    STEP_EVENT_GIVE_UP : STEP_EVENT_LAPSE);
	step->deadline_ms = 0;
}

/*
 * Handle the result of a probe.  If it is inconclusive, retry the step only if
 * that is safe.  A failure ends the plan and leaves the fault to an operator.
 */
static void
end_probed(struct plan_work *work, struct row_step *step, int64_t code,
    const char *result)
{
	const struct operation *operation = operation_find(step->operation);
	bool known = code == STEP_CODE_DONE || code == STEP_CODE_REFUSED;
	bool retries = step->tries > 0 && (known ||
	    (operation != NULL && operation->idempotence <= 1));

	if (known) {
		step->code = code;
		typed_set_result(step, work->applying->entry, result);
	}
	(void)plan_step_go(work, step, code == STEP_CODE_DONE ?
	    STEP_EVENT_SUCCEED : retries ? STEP_EVENT_RETRY : STEP_EVENT_FAIL);
	step->deadline_ms = 0;
}

int
apply_step_result(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	int64_t code = entry_number(entry, ARGUMENT_CODE, STEP_CODE_UNKNOWN);
	bool probed = entry_number(entry, ARGUMENT_PROBED, 0) != 0;
	const char *text = entry_text(entry, ARGUMENT_TEXT);
	char result[257];
	struct plan_work work;
	struct row_step *step;
	int reply = load_step(&work, applying, &step);

	if (reply == REPLY_OK)
		reply = check_attempt(applying, step);
	if (reply != REPLY_OK)
		return reply;
	/* Replace overlong text, as truncation could split a character. */
	str_set(result, sizeof(result), strlen(text) < sizeof(result) ? text :
	    plan_message(applying, PLAN_MESSAGE_TOO_LONG));
	if (!step_is_open(step->state) ||
	    probed != (step->state == STEP_STATE_UNKNOWN))
		return refuse_step(applying, step);
	if (probed)
		end_probed(&work, step, code, result);
	else if (step->state == STEP_STATE_RUNNING)
		end_step(&work, step, code, result);
	else
		end_unbegun(&work, step, code, result);
	plan_work_settle(&work);
	plan_work_store(&work);
	return REPLY_OK;
}

/*
 * Handle a dispatch that no effector claimed.  The step has had no effect, so
 * it can be dispatched again, unless the plan has run out of time or its node
 * is down.  Undo steps wait for the node to return, and a tuning trial or a
 * rollout is rolled back however long that takes.
 */
static void
expire_dispatch(struct plan_work *work, struct row_step *step)
{
	bool lost = step->undo_of == 0 &&
	    plan_is_lost(work->applying->state, &work->plan);
	bool late = lost || (work->applying->now_ms - work->plan.start_ms >=
	    PLAN_DECIDE_MS && (work->plan.state == PLAN_STATE_RUNNING ||
	    !strategy_has(work->plan.strategy, TRAIT_MUST_UNDO)));

	if (late)
		plan_work_reason(work, lost ? PLAN_LOST :
		    plan_message(work->applying, PLAN_MESSAGE_NO_EFFECTOR));
	(void)plan_step_go(work, step, late ? STEP_EVENT_GIVE_UP :
	    STEP_EVENT_LAPSE);
	step->deadline_ms = 0;
}

int
apply_step_due(struct applying *applying)
{
	struct plan_work work;
	struct row_step *step;
	int reply = load_step(&work, applying, &step);

	if (reply != REPLY_OK)
		return reply;
	if (!step_is_open(step->state))
		return refuse_step(applying, step);
	if (applying->now_ms <= step->deadline_ms)
		return refuse(applying, REPLY_NOT_DUE, "", applying->now_ms,
		    step->deadline_ms);
	if (step->state == STEP_STATE_DISPATCHED)
		expire_dispatch(&work, step);
	else if (step->state == STEP_STATE_RUNNING)
		end_step(&work, step, STEP_CODE_UNKNOWN,
		    plan_message(applying, PLAN_MESSAGE_TIMED_OUT));
	else
		end_probed(&work, step, STEP_CODE_UNKNOWN, "");
	plan_work_settle(&work);
	plan_work_store(&work);
	return REPLY_OK;
}
