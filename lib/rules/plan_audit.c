/*
 * Audit records and fixed messages for plans and their steps.  Both are part
 * of the replicated state, so a change of wording needs a new feature level.
 */
#include "rules/plan_work.h"

#include <inttypes.h>
#include <string.h>

#include "lib/str.h"
#include "rules/strategy.h"
#include "rules/typed.h"
#include "text/stored/stored_text.h"

static const struct {
	/* The wording of older releases, which is hashed below level 16. */
	const char	*legacy;
	const char	*current;
} messages[] = {
	[PLAN_MESSAGE_UNDECIDED] = { "nobody decided in time",
	    "not approved within 15 minutes" },
	[PLAN_MESSAGE_BLOCKED] = { "a guard stood against it",
	    "blocked by a guard for 15 minutes" },
	[PLAN_MESSAGE_FAULT_GONE] = { "the fault is gone by itself",
	    "the fault cleared before the plan started" },
	[PLAN_MESSAGE_NOT_RESTORED] = {
	    "it helped, but what it held back is not restored",
	    "the repair worked, but the target could not be returned to "
	    "service" },
	[PLAN_MESSAGE_NOT_UNDONE] = { "what it did could not be undone",
	    "the rollback failed" },
	[PLAN_MESSAGE_NOTHING_TO_UNDO] = { "it did nothing that can be undone",
	    "the plan has no step that can be undone" },
	[PLAN_MESSAGE_SKIPPED] = { "left out: the fault is gone",
	    "skipped because the fault has cleared" },
	[PLAN_MESSAGE_NO_EFFECTOR] = { "the effector did not answer",
	    "the effector did not respond" },
	[PLAN_MESSAGE_TIMED_OUT] = { "it did not come back in time",
	    "the step timed out" },
	[PLAN_MESSAGE_TOO_LONG] = { "(its text is too long)",
	    "(the result is too long to show)" },
};

const char *
plan_message(const struct applying *applying, enum plan_message message)
{
	return plan_has_availability(applying->state) ?
	    messages[message].current : messages[message].legacy;
}

const char *
applying_words(const struct applying *applying, const char *legacy,
    const char *current)
{
	return state_meta(applying->state)->feature_level <
	    FEATURE_TEAMS ? legacy : current;
}

/* Format a step for the audit log, e.g. "backend.restart of n1/llama". */
static void
describe_step(const struct row_step *step, char text[513])
{
	const struct operation *operation = operation_find(step->operation);

	str_setf(text, 513, "%s of %s%s%s",
	    operation == NULL ? "?" : operation->name, step->target,
	    step->argument[0] != '\0' ? " " : "", step->argument);
}

void
plan_audit_step(struct plan_work *work, const struct row_step *step,
    const struct row_step *before)
{
	char new[1025], what[513];

	if (work->before != NULL && before->state == step->state)
		return;
	/* The plan's audit row already implies its pending steps. */
	if (step->state == STEP_STATE_WAITING ||
	    step->state == STEP_STATE_READY)
		return;
	describe_step(step, what);
	str_setf(new, sizeof(new), "%s: %s%s%s",
	    step_state_word(step->state), what,
	    step->result[0] != '\0' ? ": " : "", step->result);
	applying_auditf(work->applying, step_state_word(before->state), new,
	    "plan/%" PRId64 ".%" PRId64, work->plan.id, step->n);
}

/*
 * Describe the guard that blocks a plan.  The leader supplies the explanation
 * in the entry, so that its wording can change without a new feature level.
 */
static void
describe_block(const struct plan_work *work, const struct guard_kind *guard,
    char text[1025])
{
	const struct row_plan *plan = &work->plan;
	const char *state = plan_state_word(plan->state);
	const char *given = entry_text(work->applying->entry, ARGUMENT_TEXT);

	if (!plan_has_availability(work->applying->state))
		str_setf(text, 1025, "%s: %s %s stands against it: "
		    "have %" PRId64 ", need %" PRId64, state, guard->id,
		    guard->name, plan->blocked_have, plan->blocked_need);
	else if (typed_explains_guard(work->applying->entry, guard))
		stored_format(text, 1025, "%s: blocked by guard %s", state,
		    given);
	else
		str_setf(text, 1025, "%s: blocked by guard %s %s", state,
		    guard->id, guard->name);
}

void
plan_audit(struct plan_work *work)
{
	const struct row_plan *plan = &work->plan;
	const struct strategy *strategy = strategy_find(
	    (unsigned int)plan->strategy);
	const struct guard_kind *guard = guard_find(plan->blocked_by);
	char new[1025];

	if (guard != NULL)
		describe_block(work, guard, new);
	else
		str_setf(new, sizeof(new), "%s: %s of %s%s%s",
		    plan_state_word(plan->state),
		    strategy == NULL ? "?" : strategy->name, plan->target,
		    plan->end_reason[0] != '\0' ? ": " : "",
		    plan->end_reason);
	applying_auditf(work->applying, work->before == NULL ? "" :
	    plan_state_word(work->before->state), new, "plan/%" PRId64,
	    plan->id);
}

void
plan_audit_fault(struct plan_work *work)
{
	applying_auditf(work->applying,
	    fault_state_word(work->fault_before->state),
	    fault_state_word(work->fault.state), "fault/%" PRId64,
	    work->fault.id);
}
