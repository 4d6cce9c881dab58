/*
 * The Plans screen lists plans that await approval, then those that need
 * review, then running and finished ones.
 */

#include <stddef.h>

#include "draw/sign.h"
#include "lib/str.h"
#include "status/status.h"
#include "view/problems.h"

static const struct drover_plan_row *
plan_row(const struct ui_data *data, const struct item *item)
{
	return data_row(data, DROVER_TABLE_PLAN, item->index);
}

static int
rank_plan(const struct drover_plan_row *row)
{
	if (row->state == DROVER_PLAN_STATE_PROPOSED)
		return 0;
	if (plan_waits(row))
		return 1;
	return plan_is_pending(row) ? 2 : 3;
}

static int
compare_plans(const void *one, const void *other, void *context)
{
	const struct drover_plan_row *a = plan_row(context, one);
	const struct drover_plan_row *b = plan_row(context, other);

	if (rank_plan(a) != rank_plan(b))
		return rank_plan(a) - rank_plan(b);
	return (a->id < b->id) - (a->id > b->id);
}

static void
plans_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct drover_plan_row *row = plan_row(data, item);

	(void)ui;
	str_fmt(text, size, "P%lld %s %s %s %s %s %s %s %s %s %s",
	    (long long)row->id, plan_brief_title(row, (char[STEP_BYTES]){""}),
	    group_format(group_of_plan(data, row),
	    (char[GROUP_ID_BYTES]){""}),
	    sign_of(SIGN_PLAN_STATE, row->state).word, row->strategy,
	    row->class, row->target, row->device, row->node, row->reason,
	    row->end_reason);
}

static void
plans_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	view_list_items(data, ui, list, DROVER_TABLE_PLAN,
	    offsetof(struct drover_plan_row, id), PROBLEM_PLAN, compare_plans);
}

/* Drop the marks of plans that are no longer listed, and cannot be unmarked. */
static void
plans_settle(struct ui *ui, const struct ui_data *data)
{
	for (int i = ui->plan_marks.count; i-- > 0;)
		if (plan_find(data, (int64_t)ui->plan_marks.ids[i]) == NULL)
			ui_unmark_plan(ui, (int64_t)ui->plan_marks.ids[i]);
}

static bool
plans_key(struct ui *ui, enum key key)
{
	struct ui_list *list = &ui->list[SCREEN_PLANS];
	struct ui_plan_marks *marks = &ui->plan_marks;
	const struct item *here = list_here(list);

	if (key != KEY_MARK_PLAN || here == NULL)
		return false;
	if (marks->count == UI_MARKS &&
	    !ui_has(marks->ids, marks->count, here->key))
		ui_say(ui, true, "cannot mark more than %d plans; A approves a "
		    "whole group", UI_MARKS);
	ui_toggle(marks->ids, &marks->count, here->key);
	list_move(list, 1, false);
	return true;
}

const struct view view_PLANS = {
	.letter = 'L',
	.settle = plans_settle,
	.items = plans_items,
	.text = plans_text,
	.key = plans_key,
	PROBLEM_LIST_METHODS
};
