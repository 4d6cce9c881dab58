/* The Faults screen lists faults, most severe first. */

#include <math.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "data/foreseen.h"
#include "detect/fault.h"
#include "draw/sign.h"
#include "lib/str.h"
#include "state/ui.h"
#include "status/status.h"
#include "view/view.h"

static const struct drover_fault_row *
fault_row(const struct ui_data *data, const struct item *item)
{
	return data_row(data, DROVER_TABLE_FAULT, item->index);
}

static int
compare_faults(const void *one, const void *other, void *context)
{
	return fault_order(context, fault_row(context, one),
	    fault_row(context, other));
}

static void
faults_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct drover_fault_row *row = fault_row(data, item);

	(void)ui;
	str_fmt(text, size, "F%lld %s %s %s %s %s %s %s %s %s %s",
	    (long long)row->id,
	    group_format(row->group, (char[GROUP_ID_BYTES]){""}),
	    sign_of(SIGN_FAULT_STATE, row->state).word,
	    sign_severity(row->severity).word, row->class, row->target,
	    row->device, row->node, row->text, row->acknowledged_by,
	    row->explanation);
}

static void
faults_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	view_list_items(data, ui, list, DROVER_TABLE_FAULT,
	    offsetof(struct drover_fault_row, id), faults_text, compare_faults);
	list_hold_order(list, 0);
}

struct sign
view_fault_sign(const struct drover_fault_row *row)
{
	struct sign sign = sign_of(SIGN_FAULT_STATE, row->state);

	if (sign.glyph == GLYPH_BAD && !fault_is_problem(row))
		return (struct sign){ sign.word, GLYPH_INFO, ROLE_TEXT };
	return sign;
}

static void
fill_cell(const struct ui_data *data, const void *of, int column,
    struct table_cell *cell)
{
	const struct drover_fault_row *row = of;

	cell->role = fault_is_over(row) ? ROLE_DIM : ROLE_TEXT;
	switch ((enum faults_column)column) {
	case FAULTS_ID:
		cell_id(cell, 'F', row->id);
		break;
	case FAULTS_GROUP:
		(void)group_format(row->group, cell->made);
		break;
	case FAULTS_STATE:
		cell_sign(cell, view_fault_sign(row), 0);
		break;
	case FAULTS_SEVERITY:
		cell->text = sign_severity(row->severity).word;
		if (!fault_is_over(row))
			cell->role = sign_severity(row->severity).role;
		break;
	case FAULTS_SINCE:
		cell_clock(cell, row->since, data->now_ns);
		break;
	case FAULTS_TARGET:
		cell_target(cell, row->target, row->device);
		break;
	case FAULTS_CLASS:
		cell->text = row->class;
		break;
	case FAULTS_TEXT:
		cell->text = row->explanation[0] != '\0' ? row->explanation :
		    row->text;
		break;
	}
}

static const struct table_view sheet = {
	.columns = &sheet_columns_faults,
	.table = DROVER_TABLE_FAULT,
	.fill = fill_cell,
};

static void
draw_history(const struct drover_fault_row *row, struct grid *grid, int y)
{
	int x;

	x = grid_print(grid, y, 0, ROLE_TEXT, "since %s",
	    FORMAT_DATE(row->since));
	if (row->ended != 0)
		x += grid_print(grid, y, x, ROLE_TEXT, ", ended %s",
		    FORMAT_DATE(row->ended));
	if (row->flaps > 0)
		x += grid_print(grid, y, x, ROLE_NOTICE,
		    ", recurred %lld time%s", (long long)row->flaps,
		    row->flaps == 1 ? "" : "s");
	if (row->acknowledged_by[0] != '\0')
		grid_print(grid, y, x, ROLE_TEXT, ", acknowledged by %s",
		    row->acknowledged_by);
}

/* Draw the confidence, impact, priority, cause and plan. */
static void
draw_weight(const struct drover_fault_row *row, struct grid *grid, int y, int x)
{
	x += grid_print(grid, y, x, ROLE_TEXT, "%.0f%% confidence",
	    row->confidence);
	if (!isnan(row->impact))
		x += grid_print(grid, y, x, ROLE_TEXT,
		    ", impact %.0f%%", row->impact);
	if (!isnan(row->priority))
		x += grid_print(grid, y, x, ROLE_TEXT, ", priority %.0f",
		    row->priority);
	if (row->cause != 0)
		x += grid_print(grid, y, x, ROLE_NOTICE, ", caused by F%lld",
		    (long long)row->cause);
	if (row->plan != 0)
		grid_print(grid, y, x, ROLE_TEXT, ", plan P%lld",
		    (long long)row->plan);
}

static void
draw_detail(const struct ui_data *data, const struct item *item,
    struct grid *grid, int y)
{
	const struct drover_fault_row *row = fault_row(data, item);
	const struct fault_kind *kind = fault_kind_by_name(row->class);
	bool page = row->page[0] != '\0';
	char title[176];
	int x, end = y + VIEW_DETAIL_ROWS - page;

	str_fmt(title, sizeof(title), "%s of %s%s%s", row->class,
	    row->target, row->device[0] != '\0' ? " " : "", row->device);
	grid_rule(grid, y++, title);
	y += grid_wrapped(grid, y, end - y, ROLE_STRONG, FAULT_SUMMARY(row));
	/*
	 * A long text may displace these lines, which mostly repeat the table.
	 */
	if (y < end) {
		x = sign_draw(view_fault_sign(row), grid, y, 0,
		    grid->width) + 1;
		x += 1 + sign_draw(sign_severity(row->severity), grid, y, x,
		    grid->width - x);
		draw_weight(row, grid, y++, x);
	}
	if (y < end)
		draw_history(row, grid, y++);
	if (y < end)
		grid_rest(grid, y++, 0, ROLE_DIM,
		    kind != NULL ? kind->help : "");
	if (!page)
		return;
	x = grid_rest(grid, y, 0, ROLE_TEXT, "runbook: ");
	grid_print(grid, y, x, ROLE_LINK, "%s(7)", row->page);
}

static void
faults_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	view_sheet_draw(data, ui, &sheet, grid, frame_top(ui),
	    quorum_none(data, "no faults"));
}

void
view_fault_about(const struct ui_data *data,
    const struct drover_fault_row *fault, struct selection *selection)
{
	selection->fault = fault;
	selection->node = data_node(data, fault->node);
	if (strchr(fault->target, '/') != NULL)
		selection->backend = data_target_with_down(data, fault->target);
	selection->page = fault->page;
	selection->wrong = fault_is_problem(fault);
	selection->waits = plan_of_fault(data, fault->id);
	fault_metric(fault->class, fault->target,
	    serving_full_name(&data->serving, fault->device), fault->text,
	    selection->graph, sizeof(selection->graph));
}

static void
faults_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	(void)ui;
	if (item != NULL)
		view_fault_about(data, fault_row(data, item), selection);
}

static void
faults_enter(struct ui *ui, const struct ui_data *data, const struct item *item)
{
	ui_show_fault(ui, fault_row(data, item)->id);
}

const struct view view_FAULTS = {
	.letter = 'F',
	.has_titles = true,
	.items = faults_items,
	.detail_rows = VIEW_DETAIL_ROWS,
	.head_rows = 1,
	.text = faults_text,
	.draw = faults_draw,
	.detail = draw_detail,
	.about = faults_about,
	.enter = faults_enter,
};
