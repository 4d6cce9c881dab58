#include "rules/batch.h"

#include <string.h>

#include "detect/fault.h"
#include "lib/util.h"
#include "rules/plan_rate.h"
#include "rules/plan_work.h"

/* What has become of the same repair on other servers since a fault began. */
struct batch_history {
	/* The latest plan whose server has worked, and when it did. */
	const struct row_plan	*proof;
	int64_t			 proof_ms;
	/* The latest plan that has failed, and when it did. */
	const struct row_plan	*failure;
	int64_t			 failure_ms;
	/* A recent plan whose outcome is still open. */
	const struct row_plan	*pending;
	int64_t			 failed_pilots;
	/* The repair has also failed on the waiting plan's own server. */
	bool			 has_failed_here;
};

static const struct guard_result passed = { GUARD_NONE, 0, 0 };

bool
batch_includes(const struct row_plan *plan)
{
	return !plan_is_asked(plan) && plan->series_id != 0;
}

bool
batch_has_failed(const struct row_plan *plan)
{
	return batch_includes(plan) && plan->verdict != PLAN_VERDICT_NONE &&
	    plan->verdict != PLAN_VERDICT_HELPED;
}

static bool
starts_server(const struct row_step *step)
{
	return step->operation == OPERATION_BACKEND_RESTART ||
	    step->operation == OPERATION_SETTINGS_RESTORE;
}

/* Return the step that starts the server, or NULL if the plan does more. */
static const struct row_step *
find_sole_start(const struct guard_case *input)
{
	const struct row_step *step, *start = NULL;

	for (step = input->steps; step < input->steps + input->count; step++) {
		if (strcmp(step->node, input->plan->node) != 0 ||
		    strcmp(step->target, input->plan->target) != 0)
			return NULL;
		if (step->undo_of != 0 ||
		    step->operation == OPERATION_QUARANTINE ||
		    step->operation == OPERATION_RELEASE)
			continue;
		if (start != NULL || !starts_server(step))
			return NULL;
		start = step;
	}
	return start;
}

bool
batch_admits(const struct guard_case *input)
{
	const struct entry_fact *dead = entry_fact(input->entry,
	    FACT_SERVER_DEAD, NULL);

	if (input->running)
		return batch_includes(input->plan);
	return state_meta(input->state)->feature_level >= FEATURE_GROUPS &&
	    input->plan->class == FAULT_BACKEND_CRASH && dead != NULL &&
	    dead->value != 0 && find_sole_start(input) != NULL;
}

static const struct row_step *
find_step(const struct cluster_state *state, const struct row_plan *plan,
    int64_t operation)
{
	const struct row_step *step;
	int64_t n;

	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++)
		if (step->operation == operation)
			return step;
	return NULL;
}

/* A plan that is still being rolled back has no end time. */
static int64_t
last_activity_ms(const struct cluster_state *state, const struct row_plan *plan)
{
	int64_t last_ms = MAX(plan->start_ms, plan->end_ms), n;
	const struct row_step *step;

	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++)
		last_ms = MAX(last_ms, MAX(step->begin_ms, step->end_ms));
	return last_ms;
}

/*
 * The effector ends the step only when the server has generated output, so the
 * batch need not wait for the verdict.  A step that timed out was only probed.
 */
static bool
has_worked(const struct row_plan *plan, const struct row_step *start)
{
	return start->state == STEP_STATE_DONE &&
	    (start->end_ms - start->begin_ms < start->timeout_ms ||
	    plan->verdict == PLAN_VERDICT_HELPED);
}

static void
add_failure(struct batch_history *history, const struct guard_case *input,
    const struct row_plan *plan, int64_t since_ms)
{
	int64_t at_ms = last_activity_ms(input->state, plan);

	if (at_ms < since_ms)
		return;
	history->failed_pilots += plan->series_id == plan->id;
	history->has_failed_here |= plan->fault == input->plan->fault;
	if (at_ms < history->failure_ms)
		return;
	history->failure = plan;
	history->failure_ms = at_ms;
}

/*
 * Ignore whatever happened before the fault began.  An earlier success says
 * nothing about the new cause, and an earlier failure is another incident.
 */
static struct batch_history
read_history(const struct guard_case *input)
{
	const struct row_fault *fault = state_fault(input->state,
	    input->plan->fault);
	int64_t since_ms = fault != NULL ? fault->since_ms : input->now_ms;
	int64_t operation = find_sole_start(input)->operation;
	struct batch_history history = { .proof = NULL };
	const struct row_step *start;
	const struct row_plan *plan;

	STATE_EACH(plan, input->state, PLAN) {
		if (!batch_includes(plan) ||
		    (plan->end_ms != 0 && plan->end_ms < since_ms) ||
		    (start = find_step(input->state, plan, operation)) == NULL)
			continue;
		if (batch_has_failed(plan)) {
			add_failure(&history, input, plan, since_ms);
		} else if (!has_worked(plan, start)) {
			if (plan_is_acting(plan->state) &&
			    input->now_ms - plan->start_ms < BATCH_PILOT_MS)
				history.pending = plan;
		} else if (start->end_ms >= MAX(since_ms, history.proof_ms)) {
			history.proof = plan;
			history.proof_ms = start->end_ms;
		}
	}
	return history;
}

/* Return whether the latest outcome is a success. */
static bool
is_proven(const struct batch_history *history)
{
	return history->proof != NULL &&
	    history->proof_ms > history->failure_ms;
}

int64_t
batch_find_pilot(const struct guard_case *input)
{
	struct batch_history history = read_history(input);

	return is_proven(&history) ? history.proof->series_id : input->plan->id;
}

/* Return another plan that has been resumed but has yet to start, or NULL. */
static const struct row_plan *
find_resumed(const struct guard_case *input,
    const struct batch_history *history)
{
	const struct row_approval *approval;
	const struct row_plan *plan;

	STATE_EACH(approval, input->state, APPROVAL) {
		plan = state_plan(input->state, approval->plan);
		if (plan != NULL && plan->id != input->plan->id &&
		    plan->state == PLAN_STATE_APPROVED &&
		    plan->blocked_by == GUARD_BATCH_STOP &&
		    approval->at_ms >= history->failure_ms &&
		    approval->at_ms > plan->decided_ms)
			return plan;
	}
	return NULL;
}

struct guard_result
batch_check_wait(const struct guard_case *input)
{
	struct batch_history history;

	if (input->running || !batch_admits(input))
		return passed;
	history = read_history(input);
	/* A server that has failed before is the worst choice for a pilot. */
	if (history.pending == NULL && history.has_failed_here)
		history.pending = find_resumed(input, &history);
	if (is_proven(&history) || history.pending == NULL)
		return passed;
	return (struct guard_result){ GUARD_BATCH_WAIT, history.pending->id,
	    0 };
}

/*
 * Return whether an operator has responded to the failure, by approving this
 * plan again or by retrying its server.  A first approval does not count: the
 * pilot can fail while the plans of a group are still being approved.
 */
static bool
is_resumed(const struct guard_case *input, const struct batch_history *history)
{
	bool is_retry = history->has_failed_here &&
	    plan_is_attended(input->state, input->plan);
	const struct row_approval *approval;

	STATE_EACH(approval, input->state, APPROVAL)
		if (approval->plan == input->plan->id &&
		    approval->at_ms >= history->failure_ms &&
		    (is_retry || approval->at_ms > input->plan->decided_ms))
			return true;
	return false;
}

struct guard_result
batch_check_stop(const struct guard_case *input)
{
	int64_t delay_ms = RATE_LIMIT_BACKOFF_MIN_MS, left_ms, i;
	struct batch_history history;

	if (input->running || !batch_admits(input))
		return passed;
	history = read_history(input);
	if (history.failure == NULL || is_proven(&history))
		return passed;
	for (i = 1; i < history.failed_pilots; i++)
		delay_ms = MIN(2 * delay_ms, RATE_LIMIT_BACKOFF_MAX_MS);
	left_ms = history.failure_ms + delay_ms - input->now_ms;
	if (left_ms <= 0 || is_resumed(input, &history))
		return passed;
	return (struct guard_result){ GUARD_BATCH_STOP, history.failure->id,
	    left_ms };
}
