/*
 * Rules for executing steps; see docs/healing.md 3.5.  A step has no effect
 * until its step.begin entry has been applied.  An entry with an outdated
 * attempt number or fencing token is refused.
 */
#include <inttypes.h>
#include <stdio.h>

#include "lib/str.h"
#include "rules/guard.h"
#include "rules/plan_audit.h"
#include "rules/plan_work.h"
#include "rules/step_effect.h"
#include "rules/strategy.h"

/* Time allowed for probing a step whose outcome is unknown. */
#define PROBE_MS	60000

/* Undo, restore and non-disruptive steps bypass all guards (invariant R5). */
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
	int64_t serving = model_meta(applying->model)->serving_index;
	struct guard_answer answer;

	if (bypasses_guards(step))
		return REPLY_OK;
	/*
	 * The measurements may include a node that has since left service.
	 * Refuse, so that the leader measures again and retries.
	 */
	if (plan_has_availability(applying->model) && measured < serving)
		return refuse(applying, REPLY_STALE_FACTS, "index", measured,
		    serving);
	answer = guard_ask(&(struct guard_case){ .model = applying->model,
		.entry = applying->entry, .plan = &work->plan,
		.steps = work->steps, .count = work->count,
		.now_ms = applying->now_ms, .running = true });
	if (answer.guard == GUARD_NONE)
		return REPLY_OK;
	return refuse(applying, REPLY_GUARDED,
	    guard_find(answer.guard)->name, answer.have, answer.need);
}

static void
end_step(struct plan_work *work, struct row_step *step, int64_t code,
    const char *result)
{
	enum step_event event = STEP_EVENT_LOSE;

	step->code = code;
	str_copy(step->result, sizeof(step->result), result);
	if (code == STEP_CODE_DONE)
		event = STEP_EVENT_SUCCEED;
	else if (code == STEP_CODE_REFUSED)
		event = STEP_EVENT_FAIL;
	else if (code == STEP_CODE_NOT_NOW)
		event = step->tries > 0 ? STEP_EVENT_RETRY : STEP_EVENT_FAIL;
	if (event == STEP_EVENT_FAIL || event == STEP_EVENT_LOSE)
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

static void
skip_step(struct plan_work *work, struct row_step *step)
{
	step->code = STEP_CODE_SKIPPED;
	str_copy(step->result, sizeof(step->result),
	    plan_message(work->applying, PLAN_MESSAGE_SKIPPED));
	(void)plan_step_go(work, step, STEP_EVENT_CANCEL);
}

/* Dispatch a step, or execute it now if it changes only the shared state. */
static void
dispatch_step(struct plan_work *work, struct row_step *step,
    const struct operation *operation)
{
	(void)plan_step_go(work, step, STEP_EVENT_DISPATCH);
	step->attempt++;
	step->token = work->applying->index;
	step->deadline_ms = work->applying->now_ms + STEP_CLAIM_MS;
	if (operation->by == BY_STATE)
		execute_step(work, step);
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
		skip_step(&work, step);
	} else {
		if (operation->by == BY_STATE)
			reply = check_guards(&work, step);
		if (reply != REPLY_OK)
			return reply;
		dispatch_step(&work, step, operation);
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
	str_copy(step->result, sizeof(step->result), result);
	if (code == STEP_CODE_REFUSED)
		plan_work_reason(work, step->result);
	(void)plan_step_go(work, step, code == STEP_CODE_REFUSED ?
	    STEP_EVENT_GIVE_UP : STEP_EVENT_LAPSE);
	step->deadline_ms = 0;
}

/*
 * Handle an inconclusive probe.  Retry the step if it is safe to repeat.
 * Otherwise fail it, which ends the plan and leaves the fault to an operator.
 */
static void
end_unknown(struct plan_work *work, struct row_step *step)
{
	const struct operation *operation = operation_find(step->operation);

	if (operation != NULL && operation->idempotence <= 1 && step->tries > 0)
		(void)plan_step_go(work, step, STEP_EVENT_RETRY);
	else
		(void)plan_step_go(work, step, STEP_EVENT_FAIL);
	step->deadline_ms = 0;
}

static void
end_probed(struct plan_work *work, struct row_step *step, int64_t code,
    const char *result)
{
	if (code != STEP_CODE_DONE && code != STEP_CODE_REFUSED) {
		end_unknown(work, step);
		return;
	}
	step->code = code;
	str_copy(step->result, sizeof(step->result), result);
	if (code == STEP_CODE_DONE)
		(void)plan_step_go(work, step, STEP_EVENT_SUCCEED);
	else if (step->tries > 0)
		(void)plan_step_go(work, step, STEP_EVENT_RETRY);
	else
		(void)plan_step_go(work, step, STEP_EVENT_FAIL);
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
	str_copy(result, sizeof(result), strlen(text) < sizeof(result) ? text :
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
 * is down.  Undo steps wait for the node to return, and a tuning trial is
 * rolled back however long that takes.
 */
static void
expire_dispatch(struct plan_work *work, struct row_step *step)
{
	bool lost = step->undo_of == 0 &&
	    plan_is_lost(work->applying->model, &work->plan);
	bool late = lost || (work->applying->now_ms - work->plan.start_ms >=
	    PLAN_DECIDE_MS && (work->plan.strategy != STRATEGY_TUNE ||
	    work->plan.state == PLAN_STATE_RUNNING));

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
		end_unknown(&work, step);
	plan_work_settle(&work);
	plan_work_store(&work);
	return REPLY_OK;
}
