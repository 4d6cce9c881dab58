/*
 * The Problems tab lists what needs attention, then the predictions, and then
 * the problems that have just ended or whose repair can be rolled back.
 */

#include <stdlib.h>

#include "data/foreseen.h"
#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "text.h"
#include "text/fault_incident.h"
#include "view/problems.h"

#define ENDED_NS	(INT64_C(3600) * NS_PER_S)

static void
problems_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	struct problem_head head;

	if (item->kind == PROBLEM_FAULT) {
		view_FAULTS.text(data, ui, item, text, size);
	} else if (item->kind == PROBLEM_PLAN) {
		view_PLANS.text(data, ui, item, text, size);
	} else if (item->kind == PROBLEM_PREDICTION) {
		problem_describe(data, ui, item, &head);
		str_clip(text, size, head.title);
	} else {
		overview_attention_text(data, item, text, size);
	}
}

/* The item's key includes its kind, because IDs are unique only in a table. */
static void
add_row(const struct ui_data *data, struct ui_list *list,
    enum drover_core_table table, const void *row, int64_t id)
{
	uint32_t kind = table == DROVER_TABLE_FAULT ? PROBLEM_FAULT :
	    table == DROVER_TABLE_PLAN ? PROBLEM_PLAN : PROBLEM_PREDICTION;

	list_add(list, kind, data_slot(data, table, row),
	    (uint64_t)id ^ (uint64_t)kind << 56);
}

/* Add the faults and plans in progress that the Now tab does not list. */
static void
add_notices(const struct ui_data *data, struct ui_list *list)
{
	ROW_EACH(fault, data, fault)
		if (!fault_is_over(fault) &&
		    !(fault_is_problem(fault) && fault_is_confirmed(fault)))
			add_row(data, list, DROVER_TABLE_FAULT, fault,
			    fault->id);
	ROW_EACH(plan, data, plan) {
		const struct drover_fault_row *fault;

		if (!plan_is_pending(plan) || plan_waits(plan) ||
		    plan->state == DROVER_PLAN_STATE_APPROVED)
			continue;
		fault = plan_fault(data, plan);
		if (fault == NULL || fault_is_over(fault))
			add_row(data, list, DROVER_TABLE_PLAN, plan, plan->id);
	}
}

/* A prediction that has opened a fault is already listed as that fault. */
static void
add_predictions(const struct ui_data *data, struct ui_list *list)
{
	ROW_EACH(row, data, prediction) {
		const struct drover_fault_row *fault;

		if (row->outcome != DROVER_OUTCOME_OPEN || row->unproven)
			continue;
		fault = fault_of_prediction(data, row);
		if (fault == NULL || fault_is_over(fault))
			add_row(data, list, DROVER_TABLE_PREDICTION, row,
			    row->id);
	}
}

static bool
is_recent(const struct ui_data *data, const struct drover_fault_row *fault)
{
	const struct drover_plan_row *plan;

	if (!fault_is_over(fault) ||
	    data->now_ns - fault->ended >= PLAN_UNDOABLE_NS)
		return false;
	plan = plan_of_fault(data, fault->id);
	/* Such a plan is listed by itself. */
	if (plan != NULL && plan_is_pending(plan))
		return false;
	return plan_is_undoable(data, plan) ||
	    (data->now_ns - fault->ended < ENDED_NS &&
	    fault_incident_id(fault) == fault->id);
}

static void
add_ended(const struct ui_data *data, struct ui_list *list)
{
	ROW_EACH(fault, data, fault)
		if (is_recent(data, fault))
			add_row(data, list, DROVER_TABLE_FAULT, fault,
			    fault->id);
	ROW_EACH(plan, data, plan)
		if (!plan_is_manual(plan) && plan_is_undoable(data, plan) &&
		    !plan_awaits_rollback(plan) &&
		    plan_fault(data, plan) == NULL)
			add_row(data, list, DROVER_TABLE_PLAN, plan, plan->id);
}

/* Sort predictions soonest first, and other rows newest first. */
static int64_t
rank_item(const struct ui_data *data, const struct item *item)
{
	const void *row = overview_row(data, item);
	const struct drover_fault_row *fault = row;
	const struct drover_plan_row *plan = row;

	if (item->kind == PROBLEM_PREDICTION)
		return foreseen_time(row);
	if (item->kind == PROBLEM_PLAN)
		return -MAX(plan->proposed, plan->ended);
	return -MAX(fault->since, fault->ended);
}

static int
compare_items(const void *one, const void *other, void *data)
{
	const struct item *a = one, *b = other;
	int64_t left = rank_item(data, a), right = rank_item(data, b);

	if (left != right)
		return left < right ? -1 : 1;
	return (a->key > b->key) - (a->key < b->key);
}

static void
problems_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	static void (*const parts[])(const struct ui_data *,
	    struct ui_list *) = {add_notices, add_predictions, add_ended};
	const char *filter = ui->filter[SCREEN_PROBLEMS];
	char text[1024] = "";
	int kept = 0;

	overview_attention_items(data, ui, list);
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		int first = list->count;

		parts[i](data, list);
		if (list->count > first)
			qsort_r(list->items + first,
			    (size_t)(list->count - first), sizeof(*list->items),
			    compare_items, (void *)data);
	}
	for (int i = 0; i < list->count; i++) {
		struct item item = list->items[i];

		if (item.kind == OVERVIEW_MEMBER || item.kind == OVERVIEW_DELAY)
			continue;
		if (item.kind == OVERVIEW_PLAN)
			item.kind = PROBLEM_PLAN;
		if (filter[0] != '\0')
			problems_text(data, ui, &item, text, sizeof(text));
		if (text_contains(text, filter))
			list->items[kept++] = item;
	}
	list->count = kept;
	list_hold_order(list, 0);
}

const struct view view_PROBLEMS = {
	.letter = 'B',
	.items = problems_items,
	.text = problems_text,
	PROBLEM_LIST_METHODS
};
