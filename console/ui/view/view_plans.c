/*
 * The Plans screen lists plans that await approval, then those that need
 * review, then running and finished ones.
 */

#include <stddef.h>
#include <stdio.h>

#include "draw/format.h"
#include "draw/sign.h"
#include "lib/str.h"
#include "state/ui.h"
#include "status/status.h"
#include "view/view.h"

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
	return plan_goes_on(row) || plan_awaits_rollback(row) ? 2 : 3;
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
	str_fmt(text, size, "P%lld %s %s %s %s %s %s %s %s",
	    (long long)row->id,
	    group_format(group_of_plan(data, row),
	    (char[GROUP_ID_BYTES]){""}),
	    sign_of(SIGN_PLAN_STATE, row->state).word, row->strategy,
	    row->class, row->target, row->device, row->node, row->reason);
}

static void
plans_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	view_list_items(data, ui, list, DROVER_TABLE_PLAN,
	    offsetof(struct drover_plan_row, id), plans_text, compare_plans);
	list_hold_order(list, 0);
}

static void
fill_cell(const struct ui_data *data, const void *of, int column,
    struct table_cell *cell)
{
	const struct drover_plan_row *row = of;

	if (!plan_waits(row) && !plan_goes_on(row) &&
	    !plan_awaits_rollback(row))
		cell->role = ROLE_DIM;
	switch ((enum plans_column)column) {
	case PLANS_ID:
		cell_id(cell, 'P', row->id);
		break;
	case PLANS_GROUP:
		(void)group_format(group_of_plan(data, row), cell->made);
		break;
	case PLANS_STATE:
		cell_sign(cell, sign_of(SIGN_PLAN_STATE, row->state), 0);
		break;
	case PLANS_RISK:
		cell_value(cell, (double)row->risk, UNIT_count);
		break;
	case PLANS_TARGET:
		cell_target(cell, row->target, "");
		break;
	case PLANS_STRATEGY:
		cell->text = row->strategy;
		break;
	case PLANS_PROGRESS:
		plan_phrase(row, data->now_ns, cell->made, sizeof(cell->made));
		break;
	}
}

static const struct table_view sheet = {
	.columns = &sheet_columns_plans,
	.table = DROVER_TABLE_PLAN,
	.fill = fill_cell,
};

static void
draw_detail(const struct ui_data *data, const struct item *item,
    struct grid *grid, int y)
{
	const struct drover_plan_row *row = plan_row(data, item);
	char title[160], phrase[192], fault[64] = "";

	str_fmt(title, sizeof(title), "P%lld  %s of %s",
	    (long long)row->id, row->strategy, row->target);
	grid_rule(grid, y, title);
	if (grid_wrapped(grid, y + 1, 2, ROLE_STRONG, row->reason) > 1)
		y++;
	if (!plan_is_manual(row))
		str_fmt(fault, sizeof(fault), " for fault %lld, %s",
		    (long long)row->fault, row->class);
	grid_print(grid, y + 2, 0, ROLE_TEXT, "%s at %s%s, risk %lld, mode %s",
	    plan_is_manual(row) ? "requested" : "proposed",
	    FORMAT_DATE(row->proposed), fault, (long long)row->risk,
	    row->mode == DROVER_PLAN_MODE_AUTO ? "auto" : row->mode ==
	    DROVER_PLAN_MODE_VETO ? "veto" : row->mode == DROVER_PLAN_MODE_TWO ?
	    "two" : "manual");
	plan_phrase(row, data->now_ns, phrase, sizeof(phrase));
	if (row->state == DROVER_PLAN_STATE_SUCCEEDED &&
	    !plan_goes_back(data, row))
		str_add(phrase, sizeof(phrase), "%snothing to undo",
		    phrase[0] != '\0' ? "; " : "");
	grid_rest(grid, y + 3, 0, ROLE_TEXT, phrase);
	if (row->decided_by[0] != '\0')
		grid_print(grid, y + 4, 0, ROLE_TEXT, "decided by %s",
		    row->decided_by);
}

static void
plans_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct ui_list *list = &ui->list[SCREEN_PLANS];

	view_sheet_draw(data, ui, &sheet, grid, frame_top(ui),
	    quorum_none(data, "no plans"));
	for (int i = 0; i < list->page && list->top + i < list->count; i++)
		if (ui_has(ui->plan_marks.ids, ui->plan_marks.count,
		    list->items[list->top + i].key))
			grid_glyph(grid, frame_top(ui) + 1 + i, 1, ROLE_KEY,
			    GLYPH_MARK);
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

static void
plans_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	(void)ui;
	if (item == NULL)
		return;
	selection->plan = plan_row(data, item);
	selection->wrong = plan_waits(selection->plan);
}

static void
plans_enter(struct ui *ui, const struct ui_data *data, const struct item *item)
{
	ui_show_plan(ui, plan_row(data, item)->id);
}

const struct view view_PLANS = {
	.letter = 'L',
	.has_titles = true,
	.settle = plans_settle,
	.items = plans_items,
	.detail_rows = VIEW_DETAIL_ROWS,
	.head_rows = 1,
	.text = plans_text,
	.draw = plans_draw,
	.detail = draw_detail,
	.about = plans_about,
	.enter = plans_enter,
	.key = plans_key,
};
