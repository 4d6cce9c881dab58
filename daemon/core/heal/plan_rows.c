#include "core/heal/healer.h"

#include <inttypes.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/heal/impact.h"
#include "core/plan/draw.h"
#include "core/publish/row_text.h"
#include "detect/fault.h"
#include "lib/str.h"
#include "lib/util.h"
#include "plan/trial.h"
#include "replica/model_name.h"
#include "rules/correlate.h"
#include "rules/plan.h"
#include "rules/rollback.h"
#include "rules/strategy.h"

/* Older plans are published only while they are live or need attention. */
#define PLANS_SHOWN	128

static int64_t
to_wall_ns(const struct shared *shared, int64_t cluster_ms)
{
	return cluster_ms == 0 ? 0 : shared_wall_ns(shared, cluster_ms);
}

/*
 * Convert a past time of a plan to wall time.  Cluster time stops while there
 * is no leader, so count from the proposal rather than back from now.
 */
static int64_t
wall_of(const struct row_plan *plan, int64_t cluster_ms)
{
	return cluster_ms == 0 ? 0 : MS_TO_NS(plan->proposed_wall_ms +
	    cluster_ms - plan->proposed_ms);
}

/* A pending deadline is postponed while cluster time is stopped. */
static int64_t
wall_of_deadline(const struct shared *shared, const struct row_plan *plan,
    int64_t cluster_ms)
{
	return plan_is_live(plan->state) ? to_wall_ns(shared, cluster_ms) :
	    wall_of(plan, cluster_ms);
}

static void
copy_class_name(char *text, size_t capacity, int64_t class)
{
	const struct fault_kind *kind = fault_kind_find((unsigned int)class);

	if (kind != NULL)
		str_clip(text, capacity, kind->name);
}

static void
copy_strategy_name(char *text, size_t capacity, int64_t number)
{
	const struct strategy *strategy = strategy_find((unsigned int)number);

	if (strategy != NULL)
		str_clip(text, capacity, strategy->name);
}

static int64_t
count_approvals(const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_approval *approval;
	int64_t count = 0;

	STATE_EACH(approval, state, APPROVAL)
		if (approval->plan == plan->id)
			count++;
	return count;
}

/* The reason can list what an approval covers, so a cut must be visible. */
static void
fill_reason(struct drover_plan_row *row, const struct row_plan *plan)
{
	char mark[64];

	if (strlen(plan->reason) < sizeof(row->reason)) {
		COPY(row->reason, plan->reason);
		return;
	}
	str_fmt(mark, sizeof(mark),
	    "... (truncated; see droverctl plan %" PRId64 ")", plan->id);
	str_clip(row->reason, sizeof(row->reason) - strlen(mark), plan->reason);
	str_add(row->reason, sizeof(row->reason), "%s", mark);
}

static void
fill_end_reason(struct drover_plan_row *row, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_plan *other = correlate_replacement(state, plan);
	char text[sizeof(plan->end_reason) + 40];

	if (other != NULL)
		str_fmt(text, sizeof(text), "replaced by P%" PRId64 "; %s",
		    other->id, plan->end_reason);
	else
		str_fmt(text, sizeof(text), "%s%s", rollback_is_waiting(plan) ?
		    "a rollback is waiting: " : "", plan->end_reason);
	COPY(row->end_reason, text);
}

static void
fill_plan(struct drover_plan_row *row, const struct shared *shared,
    const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct guard_kind *guard = guard_find(plan->blocked_by);

	memset(row, 0, sizeof(*row));
	row->id = plan->id;
	row->typed = true;
	row->fault = plan->fault;
	row->state = (uint8_t)plan->state;
	row->mode = (uint8_t)plan->mode;
	row->verdict = (uint8_t)plan->verdict;
	row->kept = plan->kept != 0;
	row->undoable = rollback_has_effect(state, plan) ? DROVER_SUPPORT_YES :
	    DROVER_SUPPORT_NO;
	row->risk = plan->risk;
	row->priority = (double)plan->priority_milli / 1000;
	row->cost = plan->cost_slot_s;
	row->gain = plan->gain_slot_s;
	row->approvals = count_approvals(state, plan);
	row->approvals_needed = plan->mode == PLAN_MODE_TWO ? 2 :
	    plan->mode == PLAN_MODE_MANUAL ? 1 : 0;
	if (guard != NULL)
		str_fmt(row->blocked_by, sizeof(row->blocked_by), "%s %s",
		    guard->id, guard->name);
	row->blocked_have = plan->blocked_have;
	row->blocked_need = plan->blocked_need;
	copy_class_name(row->class, sizeof(row->class), plan->class);
	copy_strategy_name(row->strategy, sizeof(row->strategy),
	    plan->strategy);
	COPY(row->target, plan->target);
	model_name_abbreviate(row->device, plan->device);
	COPY(row->node, plan->node);
	COPY(row->policy, plan->policy);
	COPY(row->hash, plan->hash);
	COPY(row->decided_by, plan->decided_by);
	fill_reason(row, plan);
	fill_end_reason(row, state, plan);
	row->proposed = MS_TO_NS(plan->proposed_wall_ms);
	row->decide_by = wall_of_deadline(shared, plan,
	    plan_queue_get_deadline_ms(state, plan));
	row->veto_until = wall_of_deadline(shared, plan, plan->veto_until_ms);
	row->decided = wall_of(plan, plan->decided_ms);
	row->started = wall_of(plan, plan->start_ms);
	row->acted = wall_of(plan, plan->acted_ms);
	row->ended = MS_TO_NS(plan->end_wall_ms);
	plan_preview_fill_row(row, healer, state, plan);
}

static int
set_step_row(struct table_image *image, const struct row_plan *plan,
    const struct row_step *step)
{
	const struct operation *operation = operation_find(step->operation);
	struct drover_step_row row;
	char key[48];

	memset(&row, 0, sizeof(row));
	row.plan = step->plan;
	row.n = step->n;
	row.state = (uint8_t)step->state;
	row.phase = step->phase;
	row.after = step->after;
	row.undo_of = step->undo_of;
	row.attempt = step->attempt;
	row.token = step->token;
	row.began = wall_of(plan, step->begin_ms);
	row.ended = wall_of(plan, step->end_ms);
	if (operation != NULL)
		COPY(row.operation, operation->name);
	COPY(row.node, step->node);
	COPY(row.target, step->target);
	COPY(row.argument, step->argument);
	row.typed = true;
	row.force = (step->flags & STEP_FORCE) != 0;
	COPY(row.operand, step->operand);
	COPY(row.result, step->result);
	str_setf(key, sizeof(key), "%" PRId64 ".%" PRId64, step->plan, step->n);
	return table_image_name(image, key, &row);
}

static int
set_plan_row(struct table_image *plans, struct table_image *steps,
    const struct shared *shared, const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *stored)
{
	struct row_plan copy = *stored, *plan = &copy;
	struct drover_plan_row row;
	const struct row_step *step;
	char key[24];
	int64_t n;
	int error;

	shared_restate(shared, ROW_TABLE_PLAN, plan);
	fill_plan(&row, shared, healer, state, plan);
	str_setf(key, sizeof(key), "%" PRId64, plan->id);
	error = table_image_name(plans, key, &row);
	for (n = 0; error == 0 &&
	    (step = state_step(state, plan->id, n)) != NULL; n++)
		error = set_step_row(steps, plan, step);
	return error;
}

static int
set_arm_row(struct table_image *image, const struct shared *shared,
    const struct row_arm *arm)
{
	struct drover_arm_row row;
	char key[80];

	memset(&row, 0, sizeof(row));
	copy_class_name(row.class, sizeof(row.class), arm->class);
	copy_strategy_name(row.strategy, sizeof(row.strategy), arm->strategy);
	row.tried = arm->tried;
	row.helped = arm->helped;
	row.worse = arm->worse;
	row.success = (double)strategy_stats_mean_ppm(arm) / 10000;
	row.low = 100 * arm_lower_bound(arm);
	row.high = 100 * arm_upper_bound(arm);
	row.cost = arm->cost_slot_s;
	row.duration = (double)arm->duration_ms / 1000;
	row.last = to_wall_ns(shared, arm->last_ms);
	str_setf(key, sizeof(key), "%s %s", row.class, row.strategy);
	return table_image_name(image, key, &row);
}

/* Publish the learned statistics, or the prior for a strategy not yet tried. */
static int
set_class_arm_rows(struct table_image *image, const struct shared *shared,
    const struct cluster_state *state, const struct fault_kind *kind)
{
	const struct strategy *strategy;
	const struct row_arm *kept;
	struct row_arm arm;
	size_t i;
	int error = 0;

	for (i = 0; error == 0 && (strategy = strategy_for(
	    kind->number, i)) != NULL; i++) {
		kept = state_arm(state, kind->number, strategy->number);
		arm = kept != NULL ? *kept : strategy_stats_new(kind->number,
		    strategy);
		error = set_arm_row(image, shared, &arm);
	}
	return error;
}

int
plan_rows_publish(struct publisher *publisher, const struct shared *shared,
    const struct healer *healer, const struct cluster_state *state)
{
	struct table_image *plans = publisher_table(publisher,
	    DROVER_TABLE_PLAN);
	struct table_image *steps = publisher_table(publisher,
	    DROVER_TABLE_STEP);
	struct table_image *arms = publisher_table(publisher, DROVER_TABLE_ARM);
	size_t count = state_count(state, ROW_TABLE_PLAN), i;
	const struct fault_kind *kind;
	const struct row_plan *plan;
	int error = 0;

	table_image_begin(plans);
	table_image_begin(steps);
	table_image_begin(arms);
	for (i = 0; error == 0 && i < count; i++) {
		plan = state_at(state, ROW_TABLE_PLAN, i);
		if (count - i <= PLANS_SHOWN || plan_is_live(plan->state) ||
		    plan->kept != 0 || rollback_is_waiting(plan))
			error = set_plan_row(plans, steps, shared, healer,
			    state, plan);
	}
	table_image_end(plans, NULL, NULL);
	table_image_end(steps, NULL, NULL);
	for (i = 0; error == 0 && (kind = fault_kind_at(i)) != NULL; i++)
		error = set_class_arm_rows(arms, shared, state, kind);
	table_image_end(arms, NULL, NULL);
	return error;
}
