/* The Node screen shows everything known about one node, in sections. */

#include <math.h>
#include <string.h>

#include "draw/sign.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "state/ui.h"
#include "status/sections.h"
#include "status/status.h"
#include "view/nodes.h"
#include "view/view.h"

#define NAME_WIDTH	SECTION_NAME_WIDTH
#define VALUE_WIDTH	10
#define RATE_WIDTH	9

/* The kind of an item is the index of its section. */

/* Return true if there is room for a column of metric descriptions. */
static bool
has_help(int width)
{
	return width >= 110;
}

/* Return the rows that the selected GPU or server note needs, or 0. */
static int
long_hint_rows(const struct ui_data *data, const struct ui *ui)
{
	const struct item *here = list_here(&ui->list[SCREEN_NODE]);
	char note[SECTION_NOTE_BYTES];

	if (here == NULL || here->index == ITEM_TITLE ||
	    (sections[here->kind].device != DROVER_DEVICE_KIND_GPU &&
	    sections[here->kind].table != DROVER_TABLE_SERVER_NOTE))
		return 0;
	section_row_note(&sections[here->kind], data, here->index, note);
	return MIN(grid_count_rows(note, ui->width), frame_body(ui) / 3);
}

/*
 * Without that column, the selected row's description is shown at the bottom.
 * Fault texts get two rows.  A long description is shown at any width.
 */
static int
hint_rows(const struct ui_data *data, const struct ui *ui)
{
	const struct ui_list *list = &ui->list[SCREEN_NODE];
	int long_rows, rows;

	if (frame_body(ui) < 12 || ui->plain)
		return 0;
	long_rows = long_hint_rows(data, ui);
	rows = list->count > 0 && sections[list->items[0].kind].table ==
	    DROVER_TABLE_FAULT ? 2 : 1;
	return has_help(ui->width) ? long_rows : MAX(rows, long_rows);
}

/*
 * Return the failure risk of the node or one of its GPUs that has this rank,
 * from 0, or NULL.  The report describes the present, so a replay has none.
 */
static const json_t *
get_risk(const struct ui *ui, const struct drover_node_row *node, int rank)
{
	const json_t *risks = json_object_get(ui->reports.risks.response,
	    "risks");

	if (ui->replay.active)
		return NULL;
	for (size_t i = 0; i < json_array_size(risks); i++) {
		const json_t *risk = json_array_get(risks, i);

		if (strcmp(json_get_text(risk, "node"), node->name) != 0)
			continue;
		if (rank-- == 0)
			return risk;
	}
	return NULL;
}

static int
risk_rows(const struct ui *ui, const struct drover_node_row *node)
{
	int rows = 0;

	while (rows < frame_body(ui) / 5 && get_risk(ui, node, rows) != NULL)
		rows++;
	return rows;
}

/* The header has extra rows for an outage, a drain and risks. */
static int
head_rows(const struct ui_data *data, const struct ui *ui)
{
	const struct drover_node_row *node = ui_node(ui, data);
	char line[STANDING_LINE_BYTES];

	if (node == NULL)
		return 1;
	node_health_line(node, data->now_ns, line);
	return 1 + (line[0] != '\0') +
	    (node->drain != DROVER_NODE_DRAIN_NONE) + risk_rows(ui, node);
}

static void
node_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct section *part = &sections[item->kind];
	char note[SECTION_NOTE_BYTES];

	(void)ui;
	if (item->index == ITEM_TITLE) {
		str_clip(text, size, part->title);
		return;
	}
	section_row_note(part, data, item->index, note);
	str_fmt(text, size, "%s %s",
	    section_row_name(part, data, item->index), note);
}

static void
node_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	const struct drover_node_row *node = ui_node(ui, data);
	uint32_t i;

	for (i = 0; node != NULL && i < SECTIONS; i++)
		view_section_items(data, ui, list, i, node);
}

static int
node_page(const struct ui_data *data, const struct ui *ui)
{
	return frame_body(ui) - head_rows(data, ui) - hint_rows(data, ui);
}

static int
node_first(const struct ui_data *data, const struct ui *ui)
{
	return frame_top(ui) + head_rows(data, ui);
}

static void
draw_metric(const struct ui_data *data, const struct ui *ui,
    const struct drover_node_row *node, uint32_t index, struct grid *grid,
    int y)
{
	const struct metric *metric = &node_metrics[index];
	const struct ui_trend *trend = trend_of(&data->trends,
	    data_node_hash(node->name));
	double value = metric_value(metric, node);
	int columns = has_help(grid->width) ? 24 : 32, x = 3;

	grid_text(grid, y, x, NAME_WIDTH - 1, ROLE_TEXT, metric->title);
	x += NAME_WIDTH;
	grid_right(grid, y, x, VALUE_WIDTH, isnan(value) ? ROLE_DIM : ROLE_NAME,
	    FORMAT_LONG(value, metric->unit));
	x += VALUE_WIDTH + 1;
	if (metric->semantics == DROVER_SEMANTICS_COUNTER && trend != NULL &&
	    isfinite(trend->rate[index]))
		grid_right(grid, y, x, RATE_WIDTH, ROLE_TEXT,
		    FORMAT_LONG(trend->rate[index], UNIT_per_s));
	x += RATE_WIDTH + 2;
	if (!ui->plain && !isnan(value) &&
	    trend_varies(trend, (enum node_metric)index))
		trend_draw(trend, (enum node_metric)index, grid, y, x,
		    grid->width - x < columns ? grid->width - x : columns);
	if (!has_help(grid->width) && !ui->plain)
		return;
	x += ui->plain ? 0 : columns + 2;
	grid_rest(grid, y, x, ROLE_DIM, metric->help);
}

/* Return the width that the visible rows of a section need for reasons. */
static int
measure_reasons(const struct ui_data *data, const struct ui_list *list,
    const struct section *part)
{
	int end = MIN(list->top + list->page, list->count), widest = 0, width;

	for (int i = list->top; i < end; i++) {
		if (&sections[list->items[i].kind] != part ||
		    list->items[i].index == ITEM_TITLE)
			continue;
		width = section_reason_width(part, data, list->items[i].index);
		widest = MAX(widest, width);
	}
	return widest;
}

/* A folded section of metrics shows the most useful ones beside its title. */
static void
draw_title(const struct ui *ui, const struct drover_node_row *node,
    const struct item *item, int reason_width, struct grid *grid, int y)
{
	static const struct {
		enum node_metric	 metric;
		const char		*label;
	} summaries[] = {
		{NODE_METRIC_cpu_busy, "busy"}, {NODE_METRIC_cpus, "CPUs"},
		{NODE_METRIC_memory_available, "available"},
		{NODE_METRIC_memory_total, "in total"},
		{NODE_METRIC_temperature_max, "at most"},
		{NODE_METRIC_store_free, "free for models"},
		{NODE_METRIC_net_receive, "in"},
		{NODE_METRIC_net_transmit, "out"},
		{NODE_METRIC_uptime, "since boot"},
	};
	const struct section *part = &sections[item->kind];
	bool folded = view_section_is_folded(ui, item);
	char text[SECTION_NOTE_BYTES] = "";

	section_draw_title(part, folded, reason_width, grid, y);
	for (size_t i = 0; folded && i < ARRAY_SIZE(summaries); i++) {
		uint32_t index = summaries[i].metric;
		double value = metric_value(&node_metrics[index], node);

		if (index >= part->first && index < part->end && !isnan(value))
			str_add(text, sizeof(text), "%s%s %s",
			    text[0] != '\0' ? ", " : "",
			    FORMAT_LONG(value, node_metrics[index].unit),
			    summaries[i].label);
	}
	grid_rest(grid, y, 3 + NAME_WIDTH, ROLE_TEXT, text);
}

static void
draw_item(const struct ui_data *data, const struct ui *ui,
    const struct drover_node_row *node, const struct item *item,
    struct grid *grid, int y)
{
	const struct section *part = &sections[item->kind];
	int reasons = measure_reasons(data, &ui->list[SCREEN_NODE], part);

	if (item->index == ITEM_TITLE)
		draw_title(ui, node, item, reasons, grid, y);
	else if (part->fields == NULL)
		draw_metric(data, ui, node, item->index, grid, y);
	else
		section_draw_row(part, data, item->index, reasons, grid, y);
}

static void
draw_head(const struct drover_node_row *node, int64_t now_ns,
    struct grid *grid, int y)
{
	char line[DRAIN_LINE_BYTES];
	int x = 1;

	x += 2 + grid_text(grid, y, x, 24, ROLE_NAME, node->name);
	x += 2 + sign_draw(node_health_sign(node), grid, y, x, grid->width - x);
	if (node_health_severity(node) > DROVER_SEVERITY_INFO)
		x += 2 + sign_draw(sign_severity(node_health_severity(node)),
		    grid, y, x, grid->width - x);
	/* The values are stale, so show when they were sampled. */
	if (!node_health_is_up(node) && node->sampled != 0)
		x += 2 + grid_print(grid, y, x, ROLE_NOTICE, "as of %s",
		    FORMAT_CLOCK(node->sampled));
	grid_print(grid, y, x, ROLE_DIM, "%s%s%s  %s  droverd %s",
	    node->zone, node->zone[0] != '\0' ? "  " : "", node->address,
	    node->system, node->version);
	node_health_line(node, now_ns, line);
	if (line[0] != '\0')
		grid_rest(grid, ++y, 1,
		    sign_of(SIGN_NODE_STATE, node->state).role, line);
	drain_line(node, now_ns, line);
	grid_rest(grid, y + 1, 1, ROLE_NOTICE, line);
}

/* Draw the failure risks in the rows just above "end". */
static void
draw_risks(const struct ui *ui, const struct drover_node_row *node,
    struct grid *grid, int end)
{
	int rows = risk_rows(ui, node);

	for (int i = 0; i < rows; i++) {
		const json_t *risk = get_risk(ui, node, i);
		const char *device = json_get_text(risk, "device");
		int y = end - rows + i, x;

		x = 2 + grid_print(grid, y, 1, ROLE_NOTICE,
		    "%s failure risk %.0f%% in %lld d:",
		    device[0] != '\0' ? device : "node",
		    (double)json_get_integer(risk, "probability_ppm") / 1e4,
		    (long long)json_get_integer(risk, "horizon_ms") / DAY_MS);
		grid_rest(grid, y, x, ROLE_TEXT, json_get_text(risk, "text"));
	}
}

static void
draw_hint(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct item *here = list_here(&ui->list[SCREEN_NODE]);
	int y = node_first(data, ui) + ui->list[SCREEN_NODE].page;
	int rows = frame_top(ui) + frame_body(ui) - y;
	char note[SECTION_NOTE_BYTES];

	if (rows <= 0 || here == NULL || here->index == ITEM_TITLE)
		return;
	section_row_note(&sections[here->kind], data, here->index, note);
	grid_wrapped(grid, y, rows, ROLE_DIM, note);
}

static void
node_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct ui_list *list = &ui->list[SCREEN_NODE];
	const struct drover_node_row *node = ui_node(ui, data);
	int i, y = frame_top(ui);

	if (node == NULL) {
		grid_print(grid, y + 1, 2, ROLE_DIM, "%s %s",
		    ui->subject.node[0] == '\0' ? "the node" : ui->subject.node,
		    "is not known");
		return;
	}
	draw_head(node, data->now_ns, grid, y);
	y += head_rows(data, ui);
	draw_risks(ui, node, grid, y);
	for (i = 0; i < list->page && list->top + i < list->count; i++) {
		draw_item(data, ui, node, &list->items[list->top + i], grid,
		    y + i);
		view_list_mark(ui, list->top + i, grid, y + i);
	}
	draw_hint(data, ui, grid);
	view_list_nothing(ui, grid, y, "");
}

/* Build the graph spec for a metric, device or backend row. */
static void
name_graph(const struct section *part, const struct ui_data *data,
    uint32_t index, char *graph, size_t size)
{
	const struct drover_device_row *device;
	const struct drover_backend_row *backend;

	if (part->fields == NULL) {
		str_set(graph, size, node_metrics[index].name);
	} else if (part->table == DROVER_TABLE_DEVICE) {
		device = data_row(data, part->table, index);
		str_set(graph, size, device->name);
	} else if (part->table == DROVER_TABLE_BACKEND) {
		backend = data_row(data, part->table, index);
		str_setf(graph, size, "backend/%s", backend->name);
	}
}

static void
node_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	const struct section *part = item == NULL ? NULL :
	    &sections[item->kind];

	selection->node = ui_node(ui, data);
	if (selection->node != NULL) {
		selection->waits = plan_of_node(data, selection->node->name);
		selection->page = node_procedure(data, selection->node);
	}
	if (part == NULL)
		return;
	view_section_about(part, data, item, selection);
	if (part->fields == NULL && item->index != ITEM_TITLE)
		selection->page = "drover-metrics";
	else if (selection->wrong && part->table == DROVER_TABLE_BACKEND)
		selection->page = "drover-backend-down";
	if (item->index != ITEM_TITLE)
		name_graph(part, data, item->index, selection->graph,
		    sizeof(selection->graph));
}

static void
node_enter(struct ui *ui, const struct ui_data *data, const struct item *item)
{
	const struct drover_fault_row *fault = data_row(data,
	    DROVER_TABLE_FAULT, item->index);

	if (sections[item->kind].table == DROVER_TABLE_FAULT)
		ui_show_fault(ui, fault->id);
}

const struct view view_NODE = {
	.letter = 'O',
	.sections = sections,
	.items = node_items,
	.page = node_page,
	.first = node_first,
	.text = node_text,
	.draw = node_draw,
	.about = node_about,
	.enter = node_enter,
};
