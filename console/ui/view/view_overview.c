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
#include "text.h"
#include "view/overview.h"
#include "view/table_view.h"
#include "view/view.h"

#define NARROW		72	/* below this width, only two panels fit */
#define ONE_LINE_WIDTH	160	/* a problem and its impact fit on one line */
#define LISTS_LEAST	6	/* height of the model and GPU panels */
#define EVENTS_LEAST	5

enum { ATTENTION, MODELS, GPUS, LISTS };

struct layout {
	struct panel		charts;
	struct overview_list	lists[LISTS];
	struct panel		events;
};

/* Return the number of GPUs above which a heat map is shown. */
static int
many_gpus(const struct ui *ui)
{
	return MAX(16, frame_body(ui) / 2);
}

/* Scroll a panel so that the cursor is visible. */
static void
place_list(struct overview_list *list, struct panel panel, int headings,
    const struct item *cursor)
{
	int rows = MAX(panel.height - 2 - headings, 0) / list->lines;

	list->panel = panel;
	list->y = panel.y + 1 + headings;
	list->visible = MIN(list->count, rows);
	if (cursor != NULL && rows > 0 && cursor >= list->items + rows &&
	    cursor < list->items + list->count)
		list->top = (int)(cursor - list->items) - rows + 1;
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

/*
 * Problems get their space first.  The charts then take what the lists do not
 * need, and events fill the rest.
 */
static struct layout
compute_layout(const struct ui *ui)
{
	const struct item *cursor = list_here(&ui->list[SCREEN_OVERVIEW]);
	struct layout layout = {0};
	struct overview_list *lists = layout.lists;
	int body = frame_body(ui), y = frame_top(ui), width = ui->width;
	int max = MAX(2, body / 3), attention, charts = 0, lower, heat = 0;
	int split = width < NARROW ? width : width * (width < 100 ? 23 : 21) /
	    40;

	split_items(&ui->list[SCREEN_OVERVIEW], lists);
	/* The members of an open group take the space of the charts. */
	if (has_open_group(&lists[ATTENTION]))
		max = MAX(max, body - LISTS_LEAST - 2);
	else if (width < ONE_LINE_WIDTH && body >= 12)
		lists[ATTENTION].lines = 2;
	attention = MIN(body, 2 + MAX(1, lists[ATTENTION].lines *
	    MIN(lists[ATTENTION].count, max / lists[ATTENTION].lines)));
	lower = MAX(LISTS_LEAST, 3 + MAX(lists[MODELS].count,
	    lists[GPUS].count));
	if (!ui->streamed && width >= NARROW &&
	    body - attention >= LISTS_LEAST + 3)
		charts = MIN(body * 9 / 20, MAX(body / 5 + 1,
		    body - attention - lower));
	charts = MAX(0, MIN(charts, body - attention - LISTS_LEAST));
	if (body - attention - charts - lower < EVENTS_LEAST)
		lower = body - attention - charts;
	if (lists[GPUS].count > many_gpus(ui) && split < width)
		heat = MIN((lists[GPUS].count - 1) / (width - split - 4) + 1,
		    MAX(lower - 3, 0) / 2);
	layout.charts = (struct panel){y, 0, charts, width};
	y += charts;
	place_list(&lists[ATTENTION], (struct panel){y, 0, attention, width}, 0,
	    cursor);
	y += attention;
	place_list(&lists[MODELS], (struct panel){y, 0, lower, split}, 1,
	    cursor);
	place_list(&lists[GPUS], (struct panel){y, split, split < width ?
	    lower : 0, width - split}, 1 + heat, cursor);
	layout.events = (struct panel){y + lower, 0,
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

static void
overview_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	int first;

	overview_attention_items(data, ui, list);
	finish_panel(data, ui, list, 0);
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

static void
draw_events(const struct ui_data *data, struct panel panel, struct grid *grid)
{
	struct grid inside = {.mode = grid->mode};
	int y;

	panel_frame(grid, panel, ROLE_RULE, "Recent events");
	/* event_line() fills the width of its grid, so give it a narrow one. */
	if (grid_resize(&inside, panel.width - 4, 1) != 0)
		return;
	for (y = 0; y < panel.height - 2 &&
	    data_event(data, (uint64_t)y) != NULL; y++) {
		grid_clear(&inside);
		event_line(data, data_event(data, (uint64_t)y), &inside, 0,
		    0, false);
		memcpy(&grid->cells[(panel.y + 1 + y) * grid->width + 2],
		    inside.cells, (size_t)inside.width * sizeof(*inside.cells));
	}
	grid_release(&inside);
}

/* Draw the cursor, the search matches and the number of hidden rows. */
static void
decorate_list(const struct ui *ui, const struct overview_list *list,
    struct grid *grid)
{
	const struct item *here = list_here(&ui->list[SCREEN_OVERVIEW]);
	struct panel panel = list->panel;
	char text[48];
	int i, x;

	if (list->visible < list->count) {
		str_fmt(text, sizeof(text), "%d-%d of %d", list->top + 1,
		    list->top + list->visible, list->count);
		x = (int)strlen(text);
		panel_label(grid, panel, panel.y, panel.x + panel.width - 3 - x,
		    ROLE_TEXT, text);
	}
	for (i = 0; i < list->visible * list->lines; i++) {
		grid_find(grid, list->y + i, ui->search, ROLE_FOUND);
		if (ui->plain ||
		    &list->items[list->top + i / list->lines] != here)
			continue;
		if (i % list->lines == 0)
			grid_glyph(grid, list->y + i, panel.x + 1, ROLE_KEY,
			    GLYPH_CURSOR);
		for (x = panel.x + 1; x < panel.x + panel.width - 1; x++)
			grid->cells[(list->y + i) * grid->width + x].selected =
			    true;
	}
}

static void
overview_draw(const struct ui_data *data, const struct ui *ui,
    struct grid *grid)
{
	struct layout layout = compute_layout(ui);
	int i;

	if (layout.charts.height > 2)
		overview_charts_draw(data, layout.charts, grid);
	overview_attention_draw(data, ui, &layout.lists[ATTENTION], grid);
	if (frame_body(ui) >= 8)
		overview_models_draw(data, &layout.lists[MODELS], grid);
	if (frame_body(ui) >= 8 && ui->width >= NARROW)
		overview_gpus_draw(data, &layout.lists[GPUS], grid);
	if (layout.events.height > 2)
		draw_events(data, layout.events, grid);
	for (i = 0; i < LISTS; i++)
		decorate_list(ui, &layout.lists[i], grid);
}

static int
overview_item_at(const struct ui *ui, int y, int x)
{
	struct layout layout = compute_layout(ui);
	const struct overview_list *list;

	for (list = layout.lists; list < layout.lists + LISTS; list++)
		if (x >= list->panel.x && x < list->panel.x +
		    list->panel.width && y >= list->y &&
		    y < list->y + list->visible * list->lines)
			return (int)(list->items -
			    ui->list[SCREEN_OVERVIEW].items) + list->top +
			    (y - list->y) / list->lines;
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
