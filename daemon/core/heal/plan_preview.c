#include "lib/str.h"

#include <inttypes.h>
#include <stdio.h>

#include <drover/rows.h>

#include "core/heal/impact.h"
#include "lib/json_get.h"
#include "plan/simulate.h"
#include "rules/kind.h"
#include "rules/strategy.h"

/* Format the risk as in "10 x 1.62 novelty", omitting factors of 1. */
static void
describe_risk(struct drover_plan_row *row, const json_t *risk)
{
	static const char *const factors[] = { "scope", "state", "novelty",
		"trust" };
	size_t length, i;
	int64_t milli;

	if (!json_is_object(risk))
		return;
	length = (size_t)snprintf(row->risk_parts, sizeof(row->risk_parts),
	    "%" PRId64, (int64_t)json_get_integer(risk, "base"));
	for (i = 0; i < 4; i++) {
		milli = json_get_integer(risk, factors[i]);
		if (milli != 1000 && length < sizeof(row->risk_parts))
			length += (size_t)snprintf(row->risk_parts + length,
			    sizeof(row->risk_parts) - length, " x %.2f %s",
			    (double)milli / 1000, factors[i]);
	}
}

static void
describe_slots(struct drover_plan_row *row, const json_t *slots)
{
	/* Most node-level faults have no slot counts. */
	if (json_get_integer(slots, "needed") == 0)
		return;
	row->slots_before = json_get_integer(slots, "ready");
	row->slots_while = row->slots_before - json_get_integer(slots,
	    "target");
	row->slots_needed = json_get_integer(slots, "needed");
}

static void
describe_guards(struct drover_plan_row *row, const struct healer *healer,
    const struct cluster_state *model, const struct row_plan *plan)
{
	struct entry entry = { .kind = ENTRY_PLAN_START };
	struct row_step steps[PLAN_STEPS_MAX];
	struct guard_case asked = { .model = model, .entry = &entry,
		.plan = plan, .steps = steps,
		.now_ms = shared_time_ms(healer->shared) };
	const struct guard_kind *guard;
	struct guard_answer answer;
	char text[OBSTACLE_BYTES];
	size_t length = 0, i;

	healer_add_facts(healer, model, plan, &entry);
	asked.count = model_steps(model, plan->id, steps, PLAN_STEPS_MAX);
	for (i = 0; (guard = guard_at(i)) != NULL; i++) {
		answer = guard_ask_one(&asked, guard->number);
		if (answer.guard == GUARD_NONE || length >= sizeof(row->guards))
			continue;
		obstacle_format(&answer, text);
		length += (size_t)snprintf(row->guards + length,
		    sizeof(row->guards) - length, "%s%s",
		    length > 0 ? "; " : "", text);
	}
	if (length == 0)
		snprintf(row->guards, sizeof(row->guards), "all pass");
}

void
plan_preview_describe_cleanup(const struct healer *healer,
    const struct cluster_state *model, const struct row_plan *plan, char *text,
    size_t size)
{
	const struct service_node *node;

	if (plan->strategy != STRATEGY_DISK_CLEAN)
		return;
	node = service_node(healer_get_service(healer, model), plan->node);
	if (node != NULL && node->row->cleanup[0] != '\0')
		str_copy(text, size, node->row->cleanup);
	else if (node != NULL && node->row->garbage > 0)
		snprintf(text, size, "removes %.0f bytes: this node's version "
		    "does not list the files", node->row->garbage);
	else if (node != NULL && node->row->garbage == 0)
		snprintf(text, size, "removes no files");
	else
		snprintf(text, size, "removes unused files: they cannot be "
		    "listed now");
}

static void
describe_impact(struct drover_plan_row *row, const struct healer *healer,
    const struct cluster_state *model, const struct row_plan *plan)
{
	struct impact impact;

	if (impact_measure(&impact, healer, model, plan) == 0)
		impact_format(&impact, row->impact, sizeof(row->impact));
	plan_preview_describe_cleanup(healer, model, plan, row->impact,
	    sizeof(row->impact));
	if (row->slots_before < 0 && impact.count > 0) {
		row->slots_before = impact.models[0].ready;
		row->slots_while = row->slots_before - impact.models[0].lost;
		row->slots_needed = impact.models[0].needed;
	}
	impact_free(&impact);
}

static void
note_credit(json_t *notes, const struct cluster_state *model,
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
		before = model_arm(model, after->class, after->strategy);
		(void)json_array_append_new(notes, json_sprintf(
		    before != NULL && after->helped < before->helped ?
		    "strategy %s loses its credit: this plan will count as a "
		    "failure instead of a success" :
		    "this plan will count as a failure of strategy %s",
		    strategy->name));
		return;
	}
}

json_t *
plan_preview_rollback(const struct cluster_state *model, int64_t id,
    const struct changes *changes)
{
	const struct row_plan *plan = model_plan(model, id);
	const struct strategy *strategy = plan == NULL ? NULL :
	    strategy_find((unsigned int)plan->strategy);
	const struct operation *operation;
	const struct row_step *step;
	json_t *notes = json_array();
	int64_t n, noted = OPERATION_WATCH;

	if (strategy == NULL || changes->result.reply != REPLY_OK)
		return notes;
	for (n = 0; !strategy->undo &&
	    (step = model_step(model, id, n)) != NULL; n++) {
		operation = operation_find(step->operation);
		if (step->phase != STEP_PHASE_ACT || step->begin_ms == 0 ||
		    step->operation == noted || operation == NULL)
			continue;
		noted = step->operation;
		(void)json_array_append_new(notes, json_sprintf(
		    "%s of %s cannot be undone", operation->name,
		    step->target));
	}
	note_credit(notes, model, strategy, changes);
	return notes;
}

void
plan_preview_fill_row(struct drover_plan_row *row, const struct healer *healer,
    const struct cluster_state *model, const struct row_plan *plan)
{
	json_t *why;

	row->slots_before = row->slots_while = -1;
	if (!plan_is_live(plan->state))
		return;
	why = json_loads(plan->why, 0, NULL);
	describe_risk(row, json_object_get(why, "risk"));
	describe_slots(row, json_object_get(why, "slots"));
	json_decref(why);
	if (healer != NULL && (plan->state == PLAN_STATE_PROPOSED ||
	    plan->state == PLAN_STATE_APPROVED)) {
		describe_guards(row, healer, model, plan);
		describe_impact(row, healer, model, plan);
	}
}
