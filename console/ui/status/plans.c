#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "draw/format.h"
#include "draw/sign.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/target.h"
#include "status/status.h"
#include "text/guard_text.h"
#include "text/plan_row.h"
#include "traits.h"

bool
plan_is_manual(const struct drover_plan_row *plan)
{
	return plan->fault == plan->id;
}

const struct drover_plan_row *
plan_find(const struct ui_data *data, int64_t id)
{
	ROW_EACH(row, data, plan)
		if (row->id == id)
			return row;
	return NULL;
}

const struct drover_plan_row *
plan_of_fault(const struct ui_data *data, int64_t fault)
{
	const struct drover_plan_row *newest = NULL;

	/* A plan that was made for another fault may cover this one. */
	ROW_EACH(one, data, fault)
		if (one->id == fault && one->plan != 0)
			newest = plan_find(data, one->plan);
	if (newest != NULL)
		return newest;
	ROW_EACH(row, data, plan)
		if (row->fault == fault &&
		    (newest == NULL || row->id > newest->id))
			newest = row;
	return newest;
}

const struct drover_plan_row *
plan_of_node(const struct ui_data *data, const char *node)
{
	const struct drover_plan_row *found = NULL;

	ROW_EACH(row, data, plan)
		if (strcmp(row->node, node) == 0 &&
		    row->state == DROVER_PLAN_STATE_PROPOSED &&
		    (found == NULL || row->priority > found->priority))
			found = row;
	return found;
}

int
plans_waiting(const struct ui_data *data)
{
	int count = 0;

	ROW_EACH(row, data, plan)
		count += plan_waits(row);
	return count;
}

const struct drover_fault_row *
plan_fault(const struct ui_data *data, const struct drover_plan_row *plan)
{
	ROW_EACH(row, data, fault)
		if (row->id == plan->fault)
			return row;
	return NULL;
}

int
plan_steps(const struct ui_data *data, const struct drover_plan_row *plan,
    const struct drover_step_row *steps[PLAN_STEPS_MOST])
{
	const struct drover_step_row *step = NULL;
	int count = 0, i;

	while (count < PLAN_STEPS_MOST &&
	    (step = data_next(data, DROVER_TABLE_STEP, step)) != NULL) {
		if (step->plan != plan->id || (step->undo_of != 0 &&
		    step->state == DROVER_STEP_STATE_CANCELLED))
			continue;
		for (i = count++; i > 0 && steps[i - 1]->n > step->n; i--)
			steps[i] = steps[i - 1];
		steps[i] = step;
	}
	return count;
}

void
step_text(const struct drover_step_row *step, char *text, size_t size)
{
	str_fmt(text, size, "%s %s%s%s%s%s", step->operation, step->target,
	    step->argument[0] != '\0' ? " " : "", step->argument,
	    step->result[0] != '\0' ? ": " : "", step->result);
}

/* A plan loses its guard when it ends, so only a rollback can set one. */
bool
plan_awaits_rollback(const struct drover_plan_row *plan)
{
	return plan->state == DROVER_PLAN_STATE_SUCCEEDED &&
	    plan->blocked_by[0] != '\0';
}

bool
plan_takes(const struct drover_plan_row *plan, const char *event)
{
	static const struct {
		int		 from;
		const char	*event;
	} edges[] = {
#define PLAN_EDGE(FROM, EVENT, TO)	{DROVER_PLAN_STATE_##FROM, #EVENT},
#include <drover/tables/plan_edges.def>
#undef PLAN_EDGE
	};
	size_t i;

	/* Another approval resumes a batch that has stopped after a failure. */
	if (plan->state == DROVER_PLAN_STATE_APPROVED &&
	    str_has_suffix(plan->blocked_by, "batch-stop") &&
	    strcmp(event, "APPROVE") == 0)
		return true;
	if (plan_awaits_rollback(plan) && strcmp(event, "REJECT") == 0)
		return true;
	for (i = 0; i < ARRAY_SIZE(edges); i++)
		if (edges[i].from == plan->state &&
		    strcmp(edges[i].event, event) == 0)
			return true;
	return false;
}

bool
plan_goes_back(const struct ui_data *data, const struct drover_plan_row *plan)
{
	const struct drover_step_row *steps[PLAN_STEPS_MOST];
	int count = plan_steps(data, plan, steps), i, j;

	if (plan->undoable != DROVER_SUPPORT_UNKNOWN)
		return plan->undoable == DROVER_SUPPORT_YES;
	/* Older nodes do not report whether a rollback has any effect. */
	if (!plan_takes(plan, "BACK") ||
	    plan->state != DROVER_PLAN_STATE_SUCCEEDED)
		return plan_takes(plan, "BACK");
	for (i = 0; i < count; i++)
		for (j = 0; steps[i]->undo_of > 0 && j < count; j++)
			if (steps[j]->n == steps[i]->undo_of - 1 &&
			    steps[j]->state == DROVER_STEP_STATE_DONE)
				return true;
	return false;
}

bool
plan_is_undoable(const struct ui_data *data, const struct drover_plan_row *plan)
{
	return plan != NULL && plan->state == DROVER_PLAN_STATE_SUCCEEDED &&
	    data->now_ns - plan->ended < PLAN_UNDOABLE_NS &&
	    plan_goes_back(data, plan);
}

/* Return the number of requests running on the target, or NaN if unknown. */
static double
count_running(const struct ui_data *data, const char *target)
{
	char own[TARGET_BYTES];
	double running = 0;
	bool found = false;

	ROW_EACH(row, data, backend) {
		target_in_segment(own, row->node, row->name);
		if (strcmp(own, target) != 0 && strcmp(row->node, target) != 0)
			continue;
		found = true;
		running += isnan(row->in_flight) ? row->slots_busy :
		    row->in_flight;
	}
	return found ? running : NAN;
}

void
plan_describe_cut(const struct ui_data *data, const char *target,
    char text[PLAN_CUTS_BYTES])
{
	double running = count_running(data, target);

	if (isnan(running))
		str_fmt(text, PLAN_CUTS_BYTES,
		    "requests running on %s will be interrupted", target);
	else if (!(running > 0))
		str_fmt(text, PLAN_CUTS_BYTES,
		    "none interrupted: no requests are running on %s", target);
	else
		str_fmt(text, PLAN_CUTS_BYTES, "requests running on %s will be "
		    "interrupted: %.0f now", target, running);
}

bool
plan_cuts(const struct ui_data *data,
    const struct drover_step_row *const *steps, int count,
    char text[PLAN_CUTS_BYTES])
{
	for (int i = 0; i < count; i++) {
		if (traits_step_has(steps[i]->operation, STEP_AWAITS_IDLE))
			break;
		if (traits_step_has(steps[i]->operation, STEP_INTERRUPTS) &&
		    steps[i]->state != DROVER_STEP_STATE_DONE) {
			plan_describe_cut(data, steps[i]->target, text);
			return true;
		}
	}
	return false;
}

void
plan_decision(const struct drover_plan_row *plan, int64_t now_ns, char *text,
    size_t size)
{
	const char *state = sign_of(SIGN_PLAN_STATE, plan->state).word;

	if (plan->decided == 0 || plan->decided_by[0] == '\0') {
		str_clip(text, size, state);
		return;
	}
	str_fmt(text, size, plan->state == DROVER_PLAN_STATE_REJECTED ?
	    "%s by %s %s ago" : "%s; approved by %s %s ago", state,
	    plan->decided_by, FORMAT_SPAN(now_ns - plan->decided));
}

bool
plan_waits(const struct drover_plan_row *plan)
{
	return plan != NULL && (plan->kept ||
	    plan->state == DROVER_PLAN_STATE_PROPOSED);
}

bool
plan_goes_on(const struct drover_plan_row *plan)
{
	return plan->state >= DROVER_PLAN_STATE_PROPOSED &&
	    plan->state <= DROVER_PLAN_STATE_ROLLING_BACK;
}

bool
plan_is_pending(const struct drover_plan_row *plan)
{
	return plan_waits(plan) || plan_goes_on(plan) ||
	    plan_awaits_rollback(plan);
}

static void
format_proposed(const struct drover_plan_row *plan, int64_t now_ns,
    char *text, size_t size)
{
	if (plan->veto_until != 0)
		str_fmt(text, size, "starts in %s unless rejected",
		    FORMAT_SPAN(plan->veto_until - now_ns));
	else if (plan->approvals_needed <= 1)
		str_clip(text, size, "awaits approval");
	else
		str_fmt(text, size, "awaits approval, %lld of %lld given",
		    (long long)plan->approvals,
		    (long long)plan->approvals_needed);
	if (plan->veto_until == 0 && plan->decide_by != 0)
		str_add(text, size, ", %s left",
		    FORMAT_SPAN(plan->decide_by - now_ns));
}

/*
 * "blocked_by" was stored earlier and its numbers may be stale, so prefer the
 * same guard's entry in the current list.
 */
static void
format_blocked(const struct drover_plan_row *plan, char *text, size_t size)
{
	char phrase[GUARD_PHRASE_BYTES];
	struct plan_row_guard guard;
	size_t chosen = 0, i;

	for (i = 0; plan_row_get_guard(plan, i, &guard); i++)
		if (strcmp(guard.name, plan->blocked_by) == 0)
			chosen = i;
	str_fmt(text, size, "%sblocked: %s",
	    plan_awaits_rollback(plan) ? "rollback " : "",
	    guard_phrase(plan, chosen, phrase) ? phrase : "a safety check");
}

void
plan_phrase(const struct drover_plan_row *plan, int64_t now_ns, char *text,
    size_t size)
{
	static const char *const progress[] = {
		[DROVER_PLAN_STATE_APPROVED] = "about to start",
		[DROVER_PLAN_STATE_RUNNING] = "running its steps",
		[DROVER_PLAN_STATE_VERIFYING] =
		    "steps finished; verifying the result",
		[DROVER_PLAN_STATE_ROLLING_BACK] = "undoing its steps",
	};

	if (plan->state == DROVER_PLAN_STATE_PROPOSED) {
		format_proposed(plan, now_ns, text, size);
	} else if (plan->blocked_by[0] != '\0' && !plan->guards_pass) {
		format_blocked(plan, text, size);
	} else if (plan->kept) {
		str_fmt(text, size, "%s; review it, then :plan release %lld",
		    plan->end_reason, (long long)plan->id);
	} else {
		str_clip(text, size, plan->state < ARRAY_SIZE(progress) &&
		    progress[plan->state] != NULL ? progress[plan->state] :
		    plan->end_reason);
	}
}

bool
guard_phrase(const struct drover_plan_row *plan, size_t i,
    char text[GUARD_PHRASE_BYTES])
{
	struct plan_row_guard guard;

	if (!plan_row_get_guard(plan, i, &guard))
		return false;
	str_clip(text, GUARD_PHRASE_BYTES, guard.reason);
	return true;
}
