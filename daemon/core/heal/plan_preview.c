#include <inttypes.h>
#include <stdio.h>

#include <drover/rows.h>

#include "core/heal/impact.h"
#include "core/plan/simulate.h"
#include "lib/str.h"
#include "rules/kind.h"
#include "rules/rollback.h"
#include "rules/strategy.h"
#include "text/guard_text.h"
#include "text/plan_row.h"

static void
describe_risk(struct drover_plan_row *row, const struct measurements *set)
{
	row->risk_base = measurements_scale(set, MEASUREMENT_RISK_BASE, 1);
	row->risk_scope = measurements_scale(set, MEASUREMENT_RISK_SCOPE, 1000);
	row->risk_state = measurements_scale(set, MEASUREMENT_RISK_STATE, 1000);
	row->risk_novelty = measurements_scale(set, MEASUREMENT_RISK_NOVELTY,
	    1000);
	row->risk_trust = measurements_scale(set, MEASUREMENT_RISK_TRUST, 1000);
	plan_row_format_risk(row, "novelty", row->risk_parts,
	    sizeof(row->risk_parts));
}

static void
describe_slots(struct drover_plan_row *row, const struct measurements *set)
{
	row->slots_before = row->slots_while = -1;
	/* Most node-level faults have no slot counts. */
	if (set->value[MEASUREMENT_SLOTS_NEEDED] == 0)
		return;
	row->slots_before = set->value[MEASUREMENT_SLOTS_READY];
	row->slots_while = row->slots_before -
	    set->value[MEASUREMENT_SLOTS_TARGET];
	row->slots_needed = set->value[MEASUREMENT_SLOTS_NEEDED];
}

static void
describe_guards(struct drover_plan_row *row, const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan)
{
	struct entry entry = { .kind = ENTRY_PLAN_START };
	struct row_step steps[PLAN_STEPS_MAX];
	struct guard_case asked = { .state = state, .entry = &entry,
		.plan = plan, .steps = steps,
		.now_ms = shared_time_ms(healer->shared) };
	const struct guard_kind *guard;
	struct guard_result response;
	char label[sizeof(row->guard_1)], reason[GUARD_TEXT_BYTES];
	size_t i;

	row->guards[0] = '\0';
	healer_add_facts(healer, state, plan, &entry);
	asked.count = state_steps(state, plan->id, steps, PLAN_STEPS_MAX);
	for (i = 0; (guard = guard_at(i)) != NULL; i++) {
		response = guard_ask_one(&asked, guard->number);
		if (response.guard == GUARD_NONE)
			continue;
		str_fmt(label, sizeof(label), "%s %s", guard->id, guard->name);
		(void)guard_text(guard->id, response.have, response.need,
		    reason);
		plan_row_add_guard(row, label, reason);
		str_add(row->guards, sizeof(row->guards), "%s%s: %s",
		    row->guards[0] != '\0' ? "; " : "", label, reason);
	}
	row->guards_pass = row->guards[0] == '\0';
	if (row->guards_pass)
		str_fmt(row->guards, sizeof(row->guards), "all pass");
}

static void
describe_impact(struct drover_plan_row *row, const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan)
{
	struct impact impact;

	if (impact_measure(&impact, healer, state, plan) != 0)
		return;
	row->has_impact = impact_describe(&impact, healer, state, plan,
	    row->impact, sizeof(row->impact));
	if (row->slots_before < 0 && impact.count > 0) {
		row->slots_before = impact.models[0].ready;
		row->slots_while = row->slots_before - impact.models[0].lost;
		row->slots_needed = impact.models[0].needed;
	}
	impact_free(&impact);
}

static void
note_credit(json_t *notes, const struct cluster_state *state,
    const struct strategy *strategy, const struct changes *changes)
{
	const struct row_arm *before, *after;
	size_t i;

	for (i = 0; i < changes->count; i++) {
		if (changes->list[i].table != ROW_TABLE_ARM)
			continue;
		after = changes->list[i].row;
		if (after->strategy != strategy->number)
			continue;
		before = state_arm(state, after->class, after->strategy);
		(void)json_array_append_new(notes, json_sprintf(
		    before != NULL && after->helped < before->helped ?
		    "strategy %s loses its credit: this plan will count as a "
		    "failure instead of a success" :
		    "this plan will count as a failure of strategy %s",
		    strategy->name));
		return;
	}
}

static bool
has_undo_step(const struct cluster_state *state, const struct row_step *done)
{
	const struct row_step *step;

	for (int64_t n = done->n + 1;
	    (step = state_step(state, done->plan, n)) != NULL; n++)
		if (step->undo_of == done->n + 1)
			return true;
	return false;
}

/* The replicated state has the earlier values only in the plan's reason. */
static void
note_values(json_t *notes, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_step *step;

	for (int64_t n = 0; (step = state_step(state, plan->id, n)) != NULL;
	    n++) {
		if (step->begin_ms == 0)
			continue;
		if (step->operation == OPERATION_SETTINGS_RESTORE)
			(void)json_array_append_new(notes, json_sprintf(
			    "unless the unit has been edited, the rollback "
			    "restores the values in parentheses: \"%s\"",
			    plan->reason));
		else if (step->operation == OPERATION_TUNE_TRY)
			(void)json_array_append_new(notes, json_sprintf(
			    "the rollback restores the previous value; the "
			    "reason for the trial was: \"%s\"", plan->reason));
	}
}

json_t *
plan_preview_rollback(const struct cluster_state *state, int64_t id,
    const struct changes *changes)
{
	const struct row_plan *plan = state_plan(state, id);
	const struct strategy *strategy = plan == NULL ? NULL :
	    strategy_find((unsigned int)plan->strategy);
	const struct operation *operation;
	const struct row_step *step;
	json_t *notes = json_array();
	int64_t n, noted = OPERATION_NONE;

	/* The operator needs the values before confirming the rollback. */
	if (strategy != NULL && changes->result.reply == REPLY_LAST_COPY)
		note_values(notes, state, plan);
	if (strategy == NULL || changes->result.reply != REPLY_OK)
		return notes;
	if (plan->state == PLAN_STATE_SUCCEEDED &&
	    !rollback_has_effect(state, plan))
		(void)json_array_append_new(notes,
		    json_string("the plan has nothing to undo"));
	else
		note_values(notes, state, plan);
	for (n = 0; !strategy->undo &&
	    (step = state_step(state, id, n)) != NULL; n++) {
		operation = operation_find(step->operation);
		if ((step->phase != STEP_PHASE_ACT &&
		    step->operation != OPERATION_MODEL_PULL) ||
		    step->begin_ms == 0 || step->operation == noted ||
		    operation == NULL)
			continue;
		/* A read-only operation leaves nothing to undo. */
		if (operation->idempotence == 0 || has_undo_step(state, step))
			continue;
		noted = step->operation;
		(void)json_array_append_new(notes, json_sprintf(
		    "%s of %s cannot be undone", operation->name,
		    step->target));
	}
	note_credit(notes, state, strategy, changes);
	return notes;
}

void
plan_preview_fill_row(struct drover_plan_row *row, const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan)
{
	struct measurements set = measurements_decode(
	    plan_is_live(plan->state) ? plan->measurements : "");

	describe_risk(row, &set);
	describe_slots(row, &set);
	if (healer != NULL && (plan->state == PLAN_STATE_PROPOSED ||
	    plan->state == PLAN_STATE_APPROVED)) {
		describe_guards(row, healer, state, plan);
		describe_impact(row, healer, state, plan);
	}
}
