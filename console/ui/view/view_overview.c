/*
 * The Overview screen shows the traffic, the problems that need an operator,
 * the replicas of each model and the load of each GPU. One cursor moves through
 * the rows of all panels.
 */

#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "state/ui.h"
#include "status/status.h"
#include "text.h"
#include "view/overview.h"
#include "view/table_view.h"
#include "view/view.h"

#define NARROW		72	/* below this width, only two panels fit */
#define LISTS_LEAST	6	/* height of the model and GPU panels */
#define ACTIVITY_LEAST	4
#define CHARTS_LEAST	4

enum { ATTENTION, MODELS, GPUS, LISTS };

struct layout {
	struct panel		charts;
	struct overview_list	lists[LISTS];
	struct panel		activity;
	struct hurdles		notes;		/* about clients */
	int			note_rows;
};

/* Return the number of GPUs above which a heat map is shown. */
static int
many_gpus(const struct ui *ui)
{
	return MAX(16, frame_body(ui) / 2);
}

/* There is space for only one such note; droverctl doctor lists them all. */
static void
add_request_note(const struct ui_data *data, struct hurdles *notes)
{
	ROW_EACH(row, data, server_note)
		if (strcmp(row->topic, "requests") == 0) {
			hurdles_add(notes, ROLE_WARNING, GLYPH_INFO,
			    "%s/%s: %s%s%s.", row->node, row->backend,
			    row->text, row->advice[0] != '\0' ? "; " : "",
			    row->advice);
			return;
		}
}

/* Count the items that fit in "rows" rows, going up or down from "first". */
static int
count_fitting(const struct ui_data *data, const struct overview_list *list,
    int first, int step, int rows)
{
	int count = 0;

	for (int i = first; i >= 0 && i < list->count; i += step, count++) {
		rows -= overview_item_rows(data, list, &list->items[i]);
		if (rows < 0)
			break;
	}
	return count;
}

/* Scroll a panel so that the cursor is visible. */
static void
place_list(const struct ui_data *data, struct overview_list *list,
    struct panel panel, int headings, const struct item *cursor)
{
	int rows = MAX(panel.height - 2 - headings, 0), at;

	list->panel = panel;
	list->y = panel.y + 1 + headings;
	if (cursor != NULL && rows > 0 && list->count > 0 &&
	    cursor >= list->items && cursor < list->items + list->count) {
		at = (int)(cursor - list->items);
		list->top = at + 1 - count_fitting(data, list, at, -1, rows);
	}
	list->visible = count_fitting(data, list, list->top, 1, rows);
}

/* Return the item of a panel that covers a row of the screen, or NULL. */
static const struct item *
find_item(const struct ui_data *data, const struct overview_list *list, int y)
{
	int above = count_fitting(data, list, list->top, 1, y - list->y);

	return y >= list->y && above < list->visible ?
	    &list->items[list->top + above] : NULL;
}

static void
split_items(const struct ui_list *all, struct overview_list lists[LISTS])
{
	struct overview_list *list;
	int i;

	for (i = 0; i < LISTS; i++)
		lists[i].lines = 1;
	for (i = 0; i < all->count; i++) {
		list = &lists[(all->items[i].kind >= OVERVIEW_MODEL) +
		    (all->items[i].kind >= OVERVIEW_GPU)];
		if (list->count++ == 0)
			list->items = &all->items[i];
	}
}

static bool
has_open_group(const struct overview_list *list)
{
	for (int i = 0; i < list->count; i++)
		if (list->items[i].kind == OVERVIEW_MEMBER)
			return true;
	return false;
}

/* Set the rows of each problem, and return the height of their panel. */
static int
size_attention(const struct ui_data *data, const struct ui *ui, int body,
    struct overview_list *list)
{
	int max = MAX(2, body * 9 / 20), rows = 0, count;

	list->panel.width = ui->width;
	/* The members of an open group take the space of the charts. */
	if (has_open_group(list))
		max = MAX(max, body - LISTS_LEAST - 2);
	else if (body >= 12)
		list->lines = max;
	count = count_fitting(data, list, 0, 1, max);
	for (int i = 0; i < count; i++)
		rows += overview_item_rows(data, list, &list->items[i]);
	/* The panel must hold any entry that the cursor scrolls into it. */
	if (count < list->count)
		rows = MAX(rows, max * 3 / 4);
	rows = MAX(rows, 1);
	list->lines = MIN(list->lines, rows);
	return MIN(body, 2 + rows);
}

/*
 * Problems get their space first.  The charts then take a part of what the
 * lists do not need, and the latest requests and events fill the rest.
 */
static struct layout
compute_layout(const struct ui_data *data, const struct ui *ui)
{
	const struct item *cursor = list_here(&ui->list[SCREEN_OVERVIEW]);
	struct layout layout = {0};
	struct overview_list *lists = layout.lists;
	int body = frame_body(ui), y = frame_top(ui), width = ui->width;
	int attention, charts = 0, lower, heat = 0;
	int split = width < NARROW ? width : width * (width < 100 ? 23 : 21) /
	    40;

	split_items(&ui->list[SCREEN_OVERVIEW], lists);
	if (body >= 12) {
		add_request_note(data, &layout.notes);
		bypass_add_notes(data, &layout.notes);
	}
	layout.note_rows = MIN(hurdle_rows_count(&layout.notes, width),
	    body / 4);
	y += layout.note_rows;
	body -= layout.note_rows;
	attention = size_attention(data, ui, body, &lists[ATTENTION]);
	lower = 3 + MAX(1, MAX(lists[MODELS].count, lists[GPUS].count));
	if (!ui->streamed && width >= NARROW &&
	    body - attention >= LISTS_LEAST + CHARTS_LEAST &&
	    overview_charts_draw(data, layout.charts, NULL) > 0)
		charts = MAX(MAX(CHARTS_LEAST, body / 5),
		    MIN(body / 3, body - attention - lower));
	if (body - attention - charts - lower < ACTIVITY_LEAST ||
	    !overview_has_activity(data))
		lower = body - attention - charts;
	if (lists[GPUS].count > many_gpus(ui) && split < width)
		heat = MIN((lists[GPUS].count - 1) / (width - split - 4) + 1,
		    MAX(lower - 3, 0) / 2);
	layout.charts = (struct panel){y, 0, charts, width};
	y += charts;
	place_list(data, &lists[ATTENTION],
	    (struct panel){y, 0, attention, width}, 0, cursor);
	y += attention;
	place_list(data, &lists[MODELS], (struct panel){y, 0, lower, split}, 1,
	    cursor);
	place_list(data, &lists[GPUS], (struct panel){y, split, split < width ?
	    lower : 0, width - split}, 1 + heat, cursor);
	layout.activity = (struct panel){y + lower, 0,
	    body - charts - attention - lower, width};
	return layout;
}

static void
overview_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct drover_device_row *gpu;
	const struct drover_node_row *node;

	(void)ui;
	if (item->kind == OVERVIEW_GPU) {
		gpu = data_row(data, DROVER_TABLE_DEVICE, item->index);
		str_fmt(text, size, "%s%s %s", gpu->node, strchrnul(gpu->name,
		    '/'), gpu->label);
	} else if (item->kind == OVERVIEW_HOST) {
		node = data_row(data, DROVER_TABLE_NODE, item->index);
		str_clip(text, size, node->name);
	} else if (item->kind == OVERVIEW_MODEL) {
		str_clip(text, size, data->serving.models[item->index].name);
	} else {
		overview_attention_text(data, item, text, size);
	}
}

/* Filter a panel's rows, which start at "first", and hold their order. */
static void
finish_panel(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list, int first)
{
	const char *filter = ui->filter[SCREEN_OVERVIEW];
	char text[512] = "";
	int kept = first;

	for (int i = first; i < list->count; i++) {
		if (*filter != '\0')
			overview_text(data, ui, &list->items[i], text,
			    sizeof(text));
		if (text_contains(text, filter))
			list->items[kept++] = list->items[i];
	}
	list->count = kept;
	list_hold_order(list, first);
}

/*
 * A cursor that the user has not moved follows its problem down the list.
 * Release it when it would scroll more severe problems out of view.
 */
static void
release_cursor(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	struct overview_list problems;

	if (list->cursor_key != 0 || list->count < 2)
		return;
	problems = compute_layout(data, ui).lists[ATTENTION];
	for (int i = MAX(1, count_fitting(data, &problems, 0, 1,
	    problems.panel.height - 2)); i < problems.count; i++)
		if (problems.items[i].key == list->shown)
			list->shown = 0;
}

static void
overview_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	int first;

	overview_attention_items(data, ui, list);
	finish_panel(data, ui, list, 0);
	release_cursor(data, ui, list);
	/* Rows that are not drawn must not be selectable. */
	if (frame_body(ui) < 8)
		return;
	first = list->count;
	overview_models_items(data, list);
	finish_panel(data, ui, list, first);
	if (ui->width < NARROW)
		return;
	first = list->count;
	overview_gpus_items(data, many_gpus(ui), list);
	finish_panel(data, ui, list, first);
}

/* Draw the cursor and the number of hidden rows. */
static void
decorate_list(const struct ui_data *data, const struct ui *ui,
    const struct overview_list *list, struct grid *grid)
{
	const struct item *here = list_here(&ui->list[SCREEN_OVERVIEW]);
	struct panel panel = list->panel;
	char text[48];
	int x;

	if (list->visible < list->count) {
		str_fmt(text, sizeof(text), "%d-%d of %d", list->top + 1,
		    list->top + list->visible, list->count);
		x = (int)strlen(text);
		panel_label(grid, panel, panel.y, panel.x + panel.width - 3 - x,
		    ROLE_TEXT, text);
	}
	if (ui->plain || here == NULL)
		return;
	for (int y = list->y; y < panel.y + panel.height - 1; y++) {
		if (find_item(data, list, y) != here)
			continue;
		if (find_item(data, list, y - 1) != here)
			grid_glyph(grid, y, panel.x + 1, ROLE_KEY,
			    GLYPH_CURSOR);
		for (x = panel.x + 1; x < panel.x + panel.width - 1; x++)
			grid->cells[y * grid->width + x].selected = true;
	}
}

static void
overview_draw(const struct ui_data *data, const struct ui *ui,
    struct grid *grid)
{
	struct layout layout = compute_layout(data, ui);
	int i;

	hurdle_rows_draw(&layout.notes, grid, frame_top(ui), layout.note_rows,
	    "press 0 for the requests");
	if (layout.charts.height > 2)
		overview_charts_draw(data, layout.charts, grid);
	overview_attention_draw(data, ui, &layout.lists[ATTENTION], grid);
	overview_rejections_draw(data, layout.lists[ATTENTION].panel, grid);
	if (frame_body(ui) >= 8)
		overview_models_draw(data, &layout.lists[MODELS], grid);
	if (frame_body(ui) >= 8 && ui->width >= NARROW)
		overview_gpus_draw(data, &layout.lists[GPUS], grid);
	if (layout.activity.height > 0)
		overview_activity_draw(data, layout.activity, grid);
	for (i = 0; i < LISTS; i++)
		decorate_list(data, ui, &layout.lists[i], grid);
}

static int
overview_item_at(const struct ui_data *data, const struct ui *ui, int y, int x)
{
	struct layout layout = compute_layout(data, ui);
	const struct overview_list *list;
	const struct item *item;

	for (list = layout.lists; list < layout.lists + LISTS; list++)
		if (x >= list->panel.x &&
		    x < list->panel.x + list->panel.width &&
		    (item = find_item(data, list, y)) != NULL)
			return (int)(item - ui->list[SCREEN_OVERVIEW].items);
	return -1;
}

static void
overview_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	const struct drover_device_row *gpu;
	const struct model_summary *served;

	(void)ui;
	if (item == NULL)
		return;
	if (item->kind == OVERVIEW_GPU) {
		gpu = data_row(data, DROVER_TABLE_DEVICE, item->index);
		selection->node = data_node(data, gpu->node);
		str_set(selection->graph, sizeof(selection->graph), gpu->name);
	} else if (item->kind == OVERVIEW_HOST) {
		selection->node = data_row(data, DROVER_TABLE_NODE,
		    item->index);
		str_set(selection->graph, sizeof(selection->graph),
		    "cpu_busy");
	} else if (item->kind == OVERVIEW_MODEL) {
		served = &data->serving.models[item->index];
		selection->page = served_page(served);
		selection->copy = served_copy(served, data);
		str_setf(selection->graph, sizeof(selection->graph),
		    "model/%s", served->name);
		/* The keys that the attention panel offers work here too. */
		if (served_is_unavailable(served))
			overview_attention_about(data, &(struct item){
			    OVERVIEW_OUTAGE, item->index, 0}, selection);
	} else {
		overview_attention_about(data, item, selection);
	}
}

static void
overview_enter(struct ui *ui, const struct ui_data *data,
    const struct item *item)
{
	struct selection about = {.page = ""};

	overview_about(data, ui, item, &about);
	if (item->kind == OVERVIEW_GROUP)
		overview_group_fold(ui, !overview_group_is_open(ui, item));
	else if (about.fault != NULL)
		ui_show_fault(ui, about.fault->id);
	else if (about.plan != NULL || about.waits != NULL)
		ui_show_plan(ui, (about.plan != NULL ? about.plan :
		    about.waits)->id);
	else if (item->kind == OVERVIEW_MODEL || item->kind == OVERVIEW_OUTAGE)
		ui_show_model(ui, data->serving.models[item->index].name);
	else if (item->kind == OVERVIEW_DELAY)
		ui_show_request(ui, ((const struct drover_request_row *)
		    overview_row(data, item))->id);
	else if (about.node != NULL)
		ui_show_node(ui, about.node->name);
	else
		ui_show(ui, item->kind == OVERVIEW_QUORUM ? SCREEN_CONSENSUS :
		    SCREEN_NODES);
}

static bool
overview_handle_key(struct ui *ui, enum key key)
{
	if (key != KEY_OPEN_GROUP && key != KEY_CLOSE_GROUP)
		return false;
	overview_group_fold(ui, key == KEY_OPEN_GROUP);
	return true;
}

const struct view view_OVERVIEW = {
	.letter = 'V',
	.has_panels = true,
	.items = overview_items,
	.text = overview_text,
	.draw = overview_draw,
	.about = overview_about,
	.enter = overview_enter,
	.key = overview_handle_key,
	.item_at = overview_item_at,
};
