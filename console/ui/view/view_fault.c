/*
 * The Fault screen has what an operator needs between a notification and the
 * recovery: who is affected, the graphs, the plan and the runbook.  Its list
 * holds the lines of the runbook.
 */

#include <errno.h>
#include <math.h>
#include <string.h>

#include "call.h"
#include "lib/str.h"
#include "lib/util.h"
#include "status/incidents.h"
#include "status/status.h"
#include "traits.h"
#include "view/fault_panels.h"
#include "view/overview.h"

#define CHART_FROM	72	/* the width that a chart needs */
#define PANEL_MIN	3	/* the height of a panel with one line */
#define CAUSES_MAX	8

/* A panel that is lower than PANEL_MIN is not drawn. */
struct fault_layout {
	struct panel	summary;
	struct panel	charts;
	struct panel	affected;
	struct panel	plan;
	struct panel	runbook;
};

static int
runbook_panel_width(const struct ui *ui)
{
	if (ui->width < FAULT_TWO_COLUMNS)
		return ui->width;
	return MAX(ui->width / 2, 80);
}

int
view_fault_runbook_width(const struct ui *ui)
{
	return runbook_panel_width(ui) - 1;
}

/* The cause matters more than the panels below it. */
static struct panel
place_summary(const struct ui_data *data, const struct ui *ui)
{
	const struct drover_fault_row *fault = fault_with_id(data,
	    ui->fault.id);
	struct panel area = {frame_top(ui) + 1, 0, frame_body(ui) / 2,
		ui->width};

	area.height = fault == NULL ? 0 :
	    fault_summary_draw(data, fault, area, NULL);
	return area;
}

/* Remove rows from the top of an area, and return them as a panel. */
static struct panel
cut_rows(struct panel *area, int height)
{
	struct panel panel = *area;

	panel.height = height < PANEL_MIN ? 0 : MIN(height, area->height);
	area->y += panel.height;
	area->height -= panel.height;
	return panel;
}

/* Remove columns from the right of an area, and return them as a panel. */
static struct panel
cut_columns(struct panel *area, int width)
{
	area->width -= width;
	return (struct panel){area->y, area->x + area->width, area->height,
		width};
}

static void
place_two_columns(struct fault_layout *layout, const struct ui *ui,
    struct panel area)
{
	if (!ui->streamed)
		layout->charts = cut_rows(&area, area.height * 3 / 10);
	layout->runbook = cut_columns(&area, runbook_panel_width(ui));
	layout->affected = cut_rows(&area, area.height * 2 / 5);
	layout->plan = area;
}

/* Once the runbook is scrolled, it also gets the space of the upper panels. */
static void
place_one_column(struct fault_layout *layout, const struct ui_data *data,
    const struct ui *ui, struct panel area)
{
	int share = (area.height + 1) / 3;
	int plan_max = MAX(share, 2 * PANEL_MIN);
	int plan = fault_plan_height(data, ui, area.width);

	if (ui->list[SCREEN_FAULT].top == 0)
		layout->affected = cut_rows(&area, share);
	if (ui->width >= CHART_FROM && !ui->streamed)
		layout->charts = cut_columns(&layout->affected,
		    ui->width * 9 / 20);
	layout->plan = cut_rows(&area, MIN(plan, plan_max));
	layout->runbook = area;
}

static struct fault_layout
compute_layout(const struct ui_data *data, const struct ui *ui)
{
	struct fault_layout layout = {.summary = place_summary(data, ui)};
	int rows = layout.summary.height;
	struct panel area = {frame_top(ui) + 1 + rows, 0,
		frame_body(ui) - 1 - rows, ui->width};

	if (ui->width >= FAULT_TWO_COLUMNS)
		place_two_columns(&layout, ui, area);
	else
		place_one_column(&layout, data, ui, area);
	return layout;
}

/* Return the plan for the fault or for what causes it, or NULL. */
static const struct drover_plan_row *
find_plan(const struct ui_data *data, const struct drover_fault_row *fault)
{
	const struct model_summary *served = serving_find(&data->serving,
	    fault->device);
	const struct drover_plan_row *plan, *finished = NULL;
	const struct drover_fault_row *cause = fault;
	struct selection outage = {.page = ""};

	for (int i = 0; cause != NULL && i < CAUSES_MAX; i++) {
		plan = plan_of_fault(data, cause->id);
		if (plan != NULL && plan_goes_on(plan))
			return plan;
		if (finished == NULL)
			finished = plan;
		cause = fault_with_id(data, cause->cause);
	}
	/* Otherwise, offer the same plan as the Overview screen. */
	if (incidents_include(data, fault) &&
	    incidents_find(data, fault).group == 0 &&
	    (plan = incidents_find_plan(data, fault)) != NULL &&
	    plan_goes_on(plan))
		return plan;
	if (served != NULL && served_is_unavailable(served) &&
	    !fault_is_over(fault))
		overview_attention_about(data, &(struct item){OVERVIEW_OUTAGE,
		    (uint32_t)(served - data->serving.models), 0}, &outage);
	return outage.waits != NULL ? outage.waits : finished;
}

static void
fault_settle(struct ui *ui, const struct ui_data *data)
{
	const struct drover_fault_row *fault = fault_with_id(data,
	    ui->fault.id);
	const struct drover_plan_row *plan = fault != NULL ?
	    find_plan(data, fault) : plan_of_fault(data, ui->fault.id);

	if (plan == NULL)
		return;
	/* Do not go back to an earlier plan when the displayed one ends. */
	if (plan_goes_on(plan) || plan->id > ui->fault.plan ||
	    plan_find(data, ui->fault.plan) == NULL)
		ui->fault.plan = plan->id;
}

static void
list_runbook(const struct manual *runbook, bool blank_lines,
    struct ui_list *list)
{
	for (int i = 0; i < runbook->line_count; i++)
		if (blank_lines || runbook->lines[i].text[0] != '\0')
			list_add(list, 0, (uint32_t)i, 0);
}

static void
fault_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	(void)data;
	/* A single column has no space for blank lines. */
	list_runbook(&ui->fault.runbook, ui->width >= FAULT_TWO_COLUMNS, list);
	/* Keys need an item, so an empty runbook gets a blank line. */
	if (list->count == 0)
		list_add(list, 0, ITEM_TITLE, 0);
}

static int
fault_page(const struct ui_data *data, const struct ui *ui)
{
	const struct ui_list *list = &ui->list[SCREEN_FAULT];
	int rows = compute_layout(data, ui).runbook.height - 2;

	/* Returning to the top would shrink the panel and hide the end. */
	if (list->top > 0 && ui->width < FAULT_TWO_COLUMNS)
		rows = MIN(rows, list->count - 1);
	return MAX(rows, 1);
}

static void
runbook_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	(void)data;
	str_clip(text, size, item->index == ITEM_TITLE ? "" :
	    ui->fault.runbook.lines[item->index].text);
}

static void
draw_heading(const struct ui_data *data, const struct drover_fault_row *fault,
    struct grid *grid, int y)
{
	struct sign severity = sign_severity(fault->severity);
	char text[FAULT_TIME_BYTES];
	int x = 1 + grid_print(grid, y, 0, ROLE_STRONG, "F%lld",
	    (long long)fault->id);

	x += 2 + sign_draw(view_fault_sign(fault), grid, y, x, grid->width - x);
	x += 2 + grid_rest(grid, y, x,
	    fault_is_over(fault) ? ROLE_DIM : severity.role, severity.word);
	x += 2 + grid_rest(grid, y, x, ROLE_STRONG, FAULT_HEADLINE(fault));
	x += grid_rest(grid, y, x, ROLE_DIM,
	    fault_summary_time(data, fault, text));
	str_fmt(text, sizeof(text), "%.0f%% confidence", fault->confidence);
	if (!isnan(fault->impact))
		str_add(text, sizeof(text), ", impact %.0f%%", fault->impact);
	if (!isnan(fault->priority))
		str_add(text, sizeof(text), ", priority %.0f", fault->priority);
	if (x + (int)strlen(text) + 2 <= grid->width)
		grid_right(grid, y, x, grid->width - x, ROLE_DIM, text);
}

static const char *
describe_missing_runbook(const struct ui *ui,
    const struct drover_fault_row *fault)
{
	if (fault->page[0] == '\0')
		return "this class of fault has no runbook";
	if (ui->fault.runbook_error == -ENOEXEC)
		return "cannot run mandoc or man";
	return "the manual page is not installed";
}

static void
draw_runbook(const struct ui *ui, const struct drover_fault_row *fault,
    const struct ui_list *list, struct panel panel, struct grid *grid)
{
	int x = panel_frame(grid, panel, ROLE_RULE, "Runbook");
	int rows = MIN(panel.height - 2, list->count - list->top);
	char text[64];

	str_fmt(text, sizeof(text), "%s(7)", fault->page);
	if (fault->page[0] != '\0')
		x = panel_label(grid, panel, panel.y, x, ROLE_TEXT, text);
	if (rows <= 0 || list->items[0].index == ITEM_TITLE) {
		grid_text(grid, panel.y + 1, panel.x + 2, panel.width - 4,
		    ROLE_DIM, describe_missing_runbook(ui, fault));
		return;
	}
	panel_label(grid, panel, panel.y, x, ROLE_DIM,
	    "names in commands are examples");
	for (int i = 0; i < rows; i++) {
		uint32_t line = list->items[list->top + i].index;

		manual_draw_line(&ui->fault.runbook.lines[line], grid,
		    panel.y + 1 + i, panel.x + 1, panel.x + panel.width - 1);
	}
	if (!ui->plain)
		panel_footer(grid, panel, ROLE_KEY, ui->screen == SCREEN_FAULT ?
		    "j k scroll  m whole page" : "m whole page");
}

void
fault_side_draw(const struct ui_data *data, const struct ui *ui,
    const struct drover_fault_row *fault, struct panel area, struct grid *grid)
{
	struct panel charts = cut_rows(&area, ui->plain ? 0 : area.height / 5);
	struct panel affected = cut_rows(&area, area.height / 5);
	struct ui_list lines = {.count = 0};

	if (affected.height >= PANEL_MIN)
		fault_affected_draw(data, fault, affected, grid);
	if (ui->fault.id != fault->id)
		return;
	if (charts.height >= PANEL_MIN)
		fault_charts_draw(&ui->fault.graph, fault, charts, grid);
	list_runbook(&ui->fault.runbook, true, &lines);
	if (area.height >= PANEL_MIN)
		draw_runbook(ui, fault, &lines, area, grid);
	list_release(&lines);
}

static void
draw_unlisted(const struct ui_data *data, const struct ui *ui,
    struct grid *grid)
{
	struct panel area = {frame_top(ui) + 2, 0, frame_body(ui) - 2,
		ui->width};

	grid_print(grid, frame_top(ui), 0, ROLE_STRONG,
	    "F%lld is not among the active and recent faults",
	    (long long)ui->fault.id);
	grid_print(grid, frame_top(ui) + 1, 0, ROLE_TEXT,
	    "%s droverctl fault %lld to look up its record.",
	    ui->no_acts == NULL ? "Press Enter or run" : "Run",
	    (long long)ui->fault.id);
	if (plan_find(data, ui->fault.plan) != NULL &&
	    area.height >= PANEL_MIN)
		fault_plan_draw(data, ui, cut_rows(&area,
		    fault_plan_height(data, ui, ui->width)), grid);
}

static void
fault_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct drover_fault_row *fault = fault_with_id(data,
	    ui->fault.id);
	struct fault_layout layout = compute_layout(data, ui);

	if (fault == NULL) {
		draw_unlisted(data, ui, grid);
		return;
	}
	draw_heading(data, fault, grid, frame_top(ui));
	(void)fault_summary_draw(data, fault, layout.summary, grid);
	if (layout.charts.height >= PANEL_MIN)
		fault_charts_draw(&ui->fault.graph, fault, layout.charts, grid);
	if (layout.affected.height >= PANEL_MIN)
		fault_affected_draw(data, fault, layout.affected, grid);
	if (layout.plan.height >= PANEL_MIN)
		fault_plan_draw(data, ui, layout.plan, grid);
	if (layout.runbook.height >= PANEL_MIN)
		draw_runbook(ui, fault, &ui->list[SCREEN_FAULT], layout.runbook,
		    grid);
}

static void
fault_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	const struct drover_fault_row *fault = fault_with_id(data,
	    ui->fault.id);

	if (fault != NULL)
		view_fault_about(data, fault, selection);
	/* The plan can be replaced at any time, so it counts as a row. */
	if (item != NULL)
		selection->plan = plan_find(data, ui->fault.plan);
	selection->waits = selection->plan;
}

static void
request_record(struct ui *ui)
{
	char id[32], *arguments[] = {id};
	struct verb_call call = {.verb = &verbs[VERB_FAULT],
		.arguments = arguments, .count = 1};

	str_setf(id, sizeof(id), "%lld", (long long)ui->fault.id);
	flow_begin_verb(ui, &call);
}

static void
fault_enter(struct ui *ui, const struct ui_data *data, const struct item *item)
{
	const struct drover_fault_row *fault = fault_with_id(data,
	    ui->fault.id);

	(void)item;
	if (fault == NULL)
		request_record(ui);
	else if (plan_find(data, ui->fault.plan) != NULL)
		ui_show_plan(ui, ui->fault.plan);
	else if (traits_class_has(fault->class, CLASS_OPENS_MODEL))
		ui_show_model(ui,
		    serving_full_name(&data->serving, fault->device));
	else
		ui_show_node(ui, fault->node);
}

const struct view view_FAULT = {
	.letter = 'I',
	.has_panels = true,
	.scrolls = true,
	.settle = fault_settle,
	.items = fault_items,
	.page = fault_page,
	.text = runbook_text,
	.draw = fault_draw,
	.about = fault_about,
	.enter = fault_enter,
};
