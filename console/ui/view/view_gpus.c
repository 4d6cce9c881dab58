/*
 * The GPUs screen shows a card for each GPU of the cluster.  If the cards do
 * not fit, it shows a table, and the card of the selected GPU below it.
 */

#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "text.h"
#include "view/gpus.h"

static const struct drover_device_row *
get_gpu(const struct ui_data *data, const struct item *item)
{
	return data_row(data, DROVER_TABLE_DEVICE, item->index);
}

/* The cell's order is higher for a more serious problem, and 0 for none. */
static void
fill_problem(const struct ui_data *data, const struct drover_device_row *gpu,
    struct table_cell *cell)
{
	const struct gpu_throttle *throttle = gpu_find_throttle(gpu);

	cell->role = ROLE_MAJOR;
	if (gpu_explain_absence(data, gpu) != NULL) {
		cell->text = "no data";
		cell->order = 3;
	} else if (gpu->message[0] != '\0') {
		cell->text = "recent error";
		cell->order = 2;
	} else if (throttle != NULL) {
		str_fmt(cell->made, sizeof(cell->made), "slowed: %s",
		    throttle->word);
		cell->role = throttle->role;
		/* A busy GPU often reaches its power limit, which is normal. */
		cell->order = throttle->role == ROLE_WARNING;
	}
}

static void
fill_cell(const struct ui_data *data, const void *row, int column,
    struct table_cell *cell)
{
	const struct drover_device_row *gpu = row;

	switch ((enum gpus_column)column) {
	case GPUS_NAME:
		gpu_format_name(gpu, cell->made);
		cell->role = ROLE_NAME;
		break;
	case GPUS_LABEL:
		cell->text = gpu->label;
		break;
	case GPUS_BUSY:
		cell_value(cell, gpu->busy, UNIT_percent);
		break;
	case GPUS_MEMORY:
		cell_value(cell, gpu->used, UNIT_bytes);
		str_add(cell->made, sizeof(cell->made), "/%s",
		    FORMAT_SHORT(gpu->size, UNIT_bytes));
		if (gpu->used_share >= GPU_FULL_PERCENT)
			cell->role = ROLE_NOTICE;
		break;
	case GPUS_TEMPERATURE:
		cell_value(cell, gpu->temperature, UNIT_celsius);
		if (gpu->temperature >= GPU_HOT_CELSIUS)
			cell->role = ROLE_WARNING;
		break;
	case GPUS_POWER:
		cell_value(cell, gpu->power, UNIT_watts);
		break;
	case GPUS_PROBLEM:
		fill_problem(data, gpu, cell);
		break;
	case GPUS_PROCESSES:
		if (gpu_explain_absence(data, gpu) == NULL)
			cell->text = gpu->processes;
		break;
	}
}

static const struct table_view sheet = {&sheet_columns_gpus,
	DROVER_TABLE_DEVICE, fill_cell, GPUS_NAME};

static void
gpus_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct drover_device_row *gpu = get_gpu(data, item);
	struct table_cell problem = {.text = problem.made};
	char name[GPU_NAME_BYTES];

	(void)ui;
	fill_problem(data, gpu, &problem);
	str_fmt(text, size, "%s %s %s %s", gpu_format_name(gpu, name),
	    gpu->label, problem.text, gpu->processes);
}

static int
compare_gpus(const void *one, const void *other, void *data)
{
	const struct drover_device_row *a = get_gpu(data, one);
	const struct drover_device_row *b = get_gpu(data, other);
	int order = strverscmp(a->node, b->node);

	return order != 0 ? order : strverscmp(a->name, b->name);
}

static int
compare_problems(const void *one, const void *other, void *data)
{
	struct table_cell a = {.order = 0}, b = {.order = 0};

	fill_problem(data, get_gpu(data, one), &a);
	fill_problem(data, get_gpu(data, other), &b);
	return a.order != b.order ? (int)(b.order - a.order) :
	    compare_gpus(one, other, data);
}

static int
count_fitting_cards(const struct ui *ui)
{
	return MIN(GRAPH_CURVES, frame_body(ui) / GPU_CARD_ROWS);
}

static bool
has_table(const struct ui *ui)
{
	return ui->list[SCREEN_GPUS].count > count_fitting_cards(ui);
}

static void
gpus_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	struct item item = {0};
	char text[512];

	ROW_EACH_WITH_DOWN(gpu, data, device) {
		if (gpu->kind != DROVER_DEVICE_KIND_GPU)
			continue;
		item.index = data_slot(data, DROVER_TABLE_DEVICE, gpu);
		gpus_text(data, ui, &item, text, sizeof(text));
		if (text_contains(text, ui->filter[SCREEN_GPUS]))
			list_add(list, 0, item.index,
			    text_hash(data_node_hash(gpu->node), gpu->name));
	}
	/* Sort problems first only if some GPUs do not fit on the screen. */
	if (list->count > 1)
		qsort_r(list->items, (size_t)list->count, sizeof(*list->items),
		    list->count > count_fitting_cards(ui) ? compare_problems :
		    compare_gpus, (void *)data);
}

static int
gpus_page(const struct ui_data *data, const struct ui *ui)
{
	int count = ui->list[SCREEN_GPUS].count, body = frame_body(ui);

	(void)data;
	if (!has_table(ui))
		return count;
	return MIN(count, body < 2 * GPU_CARD_ROWS ? body - 1 :
	    body - 1 - MAX(GPU_CARD_ROWS, body * 2 / 5));
}

/* Return the place of a card, given its number among those on the screen. */
static struct panel
place_card(const struct ui *ui, int card)
{
	const struct ui_list *list = &ui->list[SCREEN_GPUS];
	int start = list->page + 1, end = frame_body(ui);

	if (!has_table(ui)) {
		start = frame_body(ui) * card / list->count;
		end = frame_body(ui) * (card + 1) / list->count;
	}
	return (struct panel){frame_top(ui) + start, 0, end - start, ui->width};
}

int
gpus_get_cards(const struct ui_data *data, const struct ui *ui,
    const struct drover_device_row *gpus[GRAPH_CURVES])
{
	const struct ui_list *list = &ui->list[SCREEN_GPUS];

	if (has_table(ui)) {
		gpus[0] = get_gpu(data, list_here(list));
		return place_card(ui, 0).height >= GPU_CARD_ROWS ? 1 : 0;
	}
	for (int i = 0; i < list->count; i++)
		gpus[i] = get_gpu(data, &list->items[i]);
	return list->count;
}

static void
gpus_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct drover_device_row *gpus[GRAPH_CURVES];
	int count = gpus_get_cards(data, ui, gpus);

	if (has_table(ui))
		view_sheet_draw(data, ui, &sheet, grid, frame_top(ui), "");
	for (int i = 0; i < count; i++)
		gpu_card_draw(data, ui, gpus[i], place_card(ui, i), grid);
	if (count > 1 && !ui->plain)
		grid_glyph(grid, place_card(ui, ui->list[SCREEN_GPUS].cursor).y,
		    1, ROLE_KEY, GLYPH_CURSOR);
	view_list_nothing(ui, grid, frame_top(ui),
	    "no node reports a GPU; press m to read how drover finds them");
}

static int
gpus_item_at(const struct ui_data *data, const struct ui *ui, int y, int x)
{
	const struct ui_list *list = &ui->list[SCREEN_GPUS];
	int row = y - view_first(data, ui);

	(void)x;
	if (has_table(ui))
		return row >= 0 && row < list->page ? list->top + row : -1;
	for (int i = 0; i < list->count; i++) {
		struct panel card = place_card(ui, i);

		if (y >= card.y && y < card.y + card.height)
			return i;
	}
	return -1;
}

static void
gpus_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	struct table_cell problem = {.text = problem.made};
	const struct drover_device_row *gpu;

	(void)ui;
	if (item == NULL)
		return;
	gpu = get_gpu(data, item);
	fill_problem(data, gpu, &problem);
	selection->wrong = problem.text[0] != '\0';
	selection->node = data_node(data, gpu->node);
	str_set(selection->graph, sizeof(selection->graph), gpu->name);
}

static void
gpus_enter(struct ui *ui, const struct ui_data *data, const struct item *item)
{
	view_enter_node(ui, data, get_gpu(data, item)->node);
}

static bool
gpus_key(struct ui *ui, enum key key)
{
	int *window = &ui->gpus.window;

	if (key == KEY_ZOOM_IN)
		*window = MAX(*window - 1, 0);
	else if (key == KEY_ZOOM_OUT)
		*window = MIN(*window + 1, graph_window_count - 1);
	else
		return false;
	return true;
}

const struct view view_GPUS = {
	.letter = 'X',
	.head_rows = 1,
	.manual = "drover-gpus",
	.items = gpus_items,
	.page = gpus_page,
	.text = gpus_text,
	.draw = gpus_draw,
	.about = gpus_about,
	.enter = gpus_enter,
	.key = gpus_key,
	.item_at = gpus_item_at,
};
