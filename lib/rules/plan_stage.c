/* Plans that try several repairs in turn; see plan_work.h. */
#include "rules/plan_work.h"
#include "rules/typed.h"

/* Return the check that ends the step's stage, or NULL for the last stage. */
static const struct row_step *
find_check(const struct plan_work *work, const struct row_step *step)
{
	size_t i;

	for (i = (size_t)step->n; i < work->count; i++)
		if (work->steps[i].operation == OPERATION_REPAIR_CHECK)
			return &work->steps[i];
	return NULL;
}

static bool
is_passed_check(const struct row_step *step)
{
	return step->operation == OPERATION_REPAIR_CHECK &&
	    step->state == STEP_STATE_DONE;
}

bool
stage_is_optional(const struct plan_work *work, const struct row_step *step)
{
	return find_check(work, step) != NULL;
}

bool
stage_has_helped(const struct plan_work *work)
{
	size_t i;

	for (i = 0; i < work->count; i++)
		if (is_passed_check(&work->steps[i]))
			return true;
	return false;
}

/* Skip the steps after "first", up to and including "last". */
static void
skip_range(struct plan_work *work, int64_t first, int64_t last, const char *why)
{
	struct row_step *step;
	int64_t n;

	for (n = first + 1; n <= last; n++) {
		step = &work->steps[n];
		if (step->undo_of != 0 ||
		    !plan_step_go(work, step, STEP_EVENT_CANCEL))
			continue;
		step->code = STEP_CODE_SKIPPED;
		typed_set_result(step, work->applying->entry, why);
	}
}

void
stage_skip_steps(struct plan_work *work)
{
	const struct row_step *step, *check;

	for (step = work->steps; step < work->steps + work->count; step++) {
		if (is_passed_check(step))
			skip_range(work, step->n, (int64_t)work->count - 1,
			    plan_message(work->applying, PLAN_MESSAGE_SKIPPED));
		else if (step->state == STEP_STATE_FAILED &&
		    (check = find_check(work, step)) != NULL)
			skip_range(work, step->n, check->n,
			    "skipped because an earlier step failed");
	}
}
