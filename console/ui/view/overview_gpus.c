/*
 * The GPUs of the first screen: a card for each, or else a row in one panel.
 * A node without a GPU shows its CPU and main memory instead.
 */

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "data/throughput.h"
#include "lib/str.h"
#include "lib/util.h"
#include "state/ui.h"
#include "status/status.h"
#include "text.h"
#include "view/gpus.h"
#include "view/overview.h"

#define NAME_MOST	18
#define LABEL_WIDTH	17
#define SIZES_WIDTH	13
#define CARD_LABEL	7	/* width of the label of a card's meter */
#define CARD_VALUE	15

/* The figures of a GPU, or of a node that has none. */
struct meters {
	const char	*node;
	const char	*device;	/* "/0", or "" for a node */
	const char	*label;
	double		 busy, share, used, size, temperature;
	bool		 lost;
	const struct drover_node_row *host;	/* a host without droverd */
};

static struct meters
get_meters(const struct ui_data *data, const struct item *item)
{
	const struct drover_device_row *gpu;
	const struct drover_node_row *node;

	if (item->kind == OVERVIEW_GPU) {
		gpu = data_row(data, DROVER_TABLE_DEVICE, item->index);
		return (struct meters){gpu->node, strchrnul(gpu->name, '/'),
		    gpu->label, gpu->busy, gpu->used_share, gpu->used,
		    gpu->size, gpu->temperature,
		    gpu_explain_absence(data, gpu) != NULL, NULL};
	}
	node = data_row(data, DROVER_TABLE_NODE, item->index);
	return (struct meters){node->name, "", "CPU", node->cpu_busy,
	    node->memory_used, node->memory_total - node->memory_available,
	    node->memory_total, node->temperature_max,
	    node->state == DROVER_NODE_STATE_DOWN,
	    node->agentless ? node : NULL};
}

struct gpu_order {
	const struct ui_data	*data;
	bool			 by_load;
};

/* Rank coarsely, so that rows do not swap places with every sample. */
static int
rank_meters(const struct meters *meters, bool by_load)
{
	if (meters->lost || !by_load)
		return 100 * meters->lost;
	return 20 * (meters->temperature >= GPU_HOT_CELSIUS) +
	    (meters->busy > 0 ? (int)fmin(meters->busy, 100) / 10 : 0);
}

static int
compare_meters(const void *one, const void *other, void *context)
{
	const struct gpu_order *by = context;
	struct meters a = get_meters(by->data, one);
	struct meters b = get_meters(by->data, other);
	int order = rank_meters(&b, by->by_load) - rank_meters(&a, by->by_load);

	if (order == 0)
		order = strverscmp(a.node, b.node);
	return order != 0 ? order : strverscmp(a.device, b.device);
}

void
overview_gpus_items(const struct ui_data *data, int many, struct ui_list *list)
{
	struct lookup equipped = {0};
	int first = list->count;
	uint64_t key;

	(void)lookup_begin(&equipped, data->table[DROVER_TABLE_DEVICE].slots);
	ROW_EACH_WITH_DOWN(gpu, data, device) {
		if (gpu->kind != DROVER_DEVICE_KIND_GPU)
			continue;
		key = data_node_hash(gpu->node);
		lookup_put(&equipped, key, 0);
		list_add(list, OVERVIEW_GPU, data_slot(data,
		    DROVER_TABLE_DEVICE, gpu), text_hash(key, gpu->name));
	}
	ROW_EACH(node, data, node) {
		key = data_node_hash(node->name);
		if (lookup_find(&equipped, key) == LOOKUP_NONE)
			list_add(list, OVERVIEW_HOST, data_slot(data,
			    DROVER_TABLE_NODE, node), text_hash(key, "/cpu"));
	}
	lookup_release(&equipped);
	if (list->count > first)
		qsort_r(list->items + first, (size_t)(list->count - first),
		    sizeof(*list->items), compare_meters,
		    &(struct gpu_order){data, list->count - first > many});
}

/*
 * Draw one cell for each GPU, in list order. If there are too many, each cell
 * stands for several GPUs and shows the worst of them.
 */
static void
draw_heat_map(const struct ui_data *data, const struct overview_list *list,
    int rows, struct grid *grid)
{
	static const struct sign levels[] = {{"", GLYPH_PART_LEFT, ROLE_DIM},
		{"", GLYPH_PART_UNDER_WAY, ROLE_CURVE_4},
		{"", GLYPH_PART_DONE, ROLE_CURVE_4},
		{"", GLYPH_ALARM, ROLE_WARNING}, {"", GLYPH_BAD, ROLE_MAJOR}};
	int width = list->panel.width - 4, i, level;
	int group = (list->count - 1) / (rows * width) + 1;
	struct meters meters;

	for (i = 0; i * group < list->count; i++) {
		meters = get_meters(data, &list->items[(size_t)i * group]);
		level = meters.lost ? 4 :
		    meters.temperature >= GPU_HOT_CELSIUS ? 3 :
		    (meters.busy >= 10) + (meters.busy >= 70);
		grid_glyph(grid, list->panel.y + 1 + i / width,
		    list->panel.x + 2 + i % width, levels[level].role,
		    levels[level].glyph);
	}
}

static int
draw_value(struct grid *grid, int y, int x, double value, enum unit unit,
    enum role role)
{
	char text[FORMAT_BYTES];

	format_short(text, round(value), unit);
	if (unit == UNIT_percent && value >= 0 && value < 10)
		str_fmt(text, sizeof(text), "%.0f%%", value);
	if (unit == UNIT_percent && strlen(text) > 3)
		grid_put(grid, y, x - 1, ROLE_TEXT, ' ');
	grid_right(grid, y, x, 4, isnan(value) ? ROLE_DIM : role, text);
	return x + 5;
}

/* The widths of the columns.  Optional ones are 0 if they do not fit. */
struct meter_widths {
	int	name, label, bar, sizes, temperature;
	bool	single;		/* the only node is named in the title */
};

static void
draw_row(const struct meters *meters, struct meter_widths width,
    struct grid *grid, int y, int x, int end)
{
	char text[160];

	str_fmt(text, sizeof(text), "%s%s", width.single ? "" : meters->node,
	    meters->device + (width.single && meters->device[0] != '\0'));
	grid_text(grid, y, x, width.name - 1, meters->lost ? ROLE_MAJOR :
	    ROLE_NAME, text);
	x += width.name;
	if (meters->host != NULL) {
		x += 2 + sign_draw(node_health_sign(meters->host), grid, y, x,
		    end - x);
		grid_text(grid, y, x, end - x, ROLE_DIM, meters->host->system);
		return;
	}
	grid_text(grid, y, x, width.label - 1, ROLE_DIM, meters->label);
	x += width.label;
	if (meters->lost) {
		sign_draw((struct sign){"no data", GLYPH_BAD, ROLE_MAJOR}, grid,
		    y, x, 10);
		return;
	}
	panel_meter(grid, y, x, width.bar, meters->busy, ROLE_CURVE_4);
	x = draw_value(grid, y, x + width.bar, meters->busy, UNIT_percent,
	    ROLE_TEXT);
	panel_meter(grid, y, x, width.bar, meters->share,
	    meters->share >= GPU_FULL_PERCENT ? ROLE_NOTICE : ROLE_TREND);
	x = draw_value(grid, y, x + width.bar, meters->share, UNIT_percent,
	    ROLE_TEXT);
	str_fmt(text, sizeof(text), "%s/%s", FORMAT_SHORT(meters->used,
	    UNIT_bytes), FORMAT_SHORT(meters->size, UNIT_bytes));
	if (width.sizes > 0 && meters->size > 0)
		grid_right(grid, y, x, width.sizes - 1, ROLE_DIM, text);
	if (width.temperature > 0)
		draw_value(grid, y, x + width.sizes, meters->temperature,
		    UNIT_celsius, meters->temperature >= GPU_HOT_CELSIUS ?
		    ROLE_WARNING : ROLE_TEXT);
}

void
overview_gpus_draw(const struct ui_data *data, const struct overview_list *list,
    struct grid *grid)
{
	int capacity = list->panel.width - 3, x = list->panel.x + 2, i,
	    gpus = 0;
	struct meter_widths width = {.single = !data_has_others(data)};
	struct meters meters = {.node = ""};
	char title[80];

	for (i = 0; i < list->count; i++) {
		meters = get_meters(data, &list->items[i]);
		gpus += list->items[i].kind == OVERVIEW_GPU;
		width.name = MAX(width.name, (int)strlen(meters.device) +
		    (width.single ? 0 : 1 + text_columns(meters.node, false)));
		if (!isnan(meters.temperature))
			width.temperature = 5;
	}
	str_fmt(title, sizeof(title), "%s%s", gpus == 0 ? "" : "GPUs of ",
	    meters.node);
	panel_frame(grid, list->panel, ROLE_RULE, width.single ? title :
	    gpus > 0 ? "GPUs" : "Nodes");
	if (list->y > list->panel.y + 2)
		draw_heat_map(data, list, list->y - list->panel.y - 2, grid);
	width.name = MIN(width.name, MIN(NAME_MOST, capacity / 3));
	capacity -= width.name + width.temperature + 10;
	width.label = gpus > 0 &&
	    capacity >= LABEL_WIDTH + 16 ? LABEL_WIDTH : 0;
	capacity -= width.label;
	width.sizes = capacity >= SIZES_WIDTH + 20 ? SIZES_WIDTH : 0;
	width.bar = MAX(capacity - width.sizes, 0) / 2;
	i = x + width.name + width.label;
	grid_text(grid, list->y - 1, i, 4, ROLE_HEAD, gpus > 0 ? "BUSY" :
	    "CPU");
	grid_text(grid, list->y - 1, i + width.bar + 5, 6, ROLE_HEAD, "MEMORY");
	grid_text(grid, list->y - 1, i + 2 * width.bar + 10 + width.sizes,
	    width.temperature, ROLE_HEAD, "TEMP");
	for (i = 0; i < list->visible; i++) {
		meters = get_meters(data, &list->items[list->top + i]);
		draw_row(&meters, width, grid, list->y + i, x,
		    x + list->panel.width - 4);
	}
}

/* The memory bar of a card and its legend, which grow with each holder. */
struct memory_bar {
	struct panel	area;
	double		size, taken;
	int		count;
	int		legend_x, legend_end;
};

static void
add_holder(struct memory_bar *bar, const char *name, double bytes,
    bool is_foreign, struct grid *grid)
{
	static const enum role roles[] = {ROLE_CURVE_1, ROLE_CURVE_2,
		ROLE_CURVE_6};
	enum role role = is_foreign ? ROLE_CURVE_3 :
	    roles[bar->count % ARRAY_SIZE(roles)];
	int y = bar->area.y, x = bar->legend_x, width = bar->area.width, space;
	char text[MODEL_NAME_BYTES], size[FORMAT_BYTES] = "";

	bar->count++;
	if (bytes > 0 && bar->size > 0) {
		for (long i = lround(fmin(bar->taken / bar->size, 1) * width);
		    i < lround(fmin((bar->taken + bytes) / bar->size, 1) *
		    width); i++)
			grid_glyph(grid, y, bar->area.x + (int)i, role,
			    GLYPH_METER);
		bar->taken += bytes;
		format_short(size, bytes, UNIT_bytes);
	}
	space = bar->legend_end - x - 3 - (int)strlen(size);
	if (space < MIN(text_columns(served_format_name(name, text), false),
	    CARD_LABEL)) {
		if (x <= bar->legend_end)
			grid_glyph(grid, y + 1, x - 1, ROLE_DIM,
			    GLYPH_ELLIPSIS);
		bar->legend_x = bar->legend_end + 1;
		return;
	}
	grid_glyph(grid, y + 1, x, role, GLYPH_METER);
	x += 3 + grid_path(grid, y + 1, x + 2, MIN(space, 2 * NAME_MOST),
	    ROLE_TEXT, text);
	bar->legend_x = x + 2 + grid_rest(grid, y + 1, x, ROLE_DIM, size);
}

static void
add_holders(const struct ui_data *data, const struct meters *meters,
    const struct drover_device_row *gpu, struct memory_bar *bar,
    struct grid *grid)
{
	struct gpu_holders holders;

	if (gpu == NULL) {
		ROW_EACH(row, data, model)
			if (copy_is_loaded(row) && !row->alias &&
			    strcmp(row->node, meters->node) == 0)
				add_holder(bar, row->name, row->memory, false,
				    grid);
		return;
	}
	holders = gpu_find_holders(data, gpu);
	for (int i = 0; i < holders.count; i++)
		add_holder(bar, gpu_name_holder(holders.rows[i]),
		    holders.rows[i]->memory,
		    holders.rows[i]->backend[0] == '\0', grid);
}

/* If the readings need the space, drop the first words of the product name. */
static void
draw_card_frame(const struct ui_data *data, const struct meters *meters,
    const struct drover_device_row *gpu, struct panel panel, struct grid *grid)
{
	const struct gpu_throttle *throttle = gpu == NULL || meters->lost ?
	    NULL : gpu_find_throttle(gpu);
	const char *label = meters->label;
	char title[160], text[160] = "";
	int x, end;

	if (data_has_others(data))
		str_fmt(title, sizeof(title), "%s%s", meters->node,
		    meters->device);
	else
		str_fmt(title, sizeof(title), gpu != NULL ? "GPU %s" : "%s",
		    gpu != NULL ? meters->device + (meters->device[0] == '/') :
		    meters->node);
	x = panel_frame(grid, panel, ROLE_RULE, title);
	if (throttle != NULL)
		str_fmt(text, sizeof(text), "slowed: %s  ", throttle->word);
	if (!isnan(meters->temperature))
		str_add(text, sizeof(text), "%.0f C  ", meters->temperature);
	if (gpu != NULL && !isnan(gpu->power) && (throttle == NULL ||
	    panel.width >= VIEW_WIDE))
		str_add(text, sizeof(text), "%.0f W  ", gpu->power);
	text[MAX(strlen(text), 2) - 2] = '\0';
	end = panel.x + panel.width - 3 - (int)strlen(text);
	panel_label(grid, panel, panel.y, end, throttle != NULL ?
	    throttle->role : meters->temperature >= GPU_HOT_CELSIUS ?
	    ROLE_WARNING : ROLE_TEXT, text);
	while (text_columns(label, false) > end - x - 2 &&
	    strchr(label, ' ') != NULL)
		label = strchr(label, ' ') + 1;
	x += 1 + grid_text(grid, panel.y, x + 1, end - x - 2, ROLE_TEXT, label);
	grid_put(grid, panel.y, x, ROLE_TEXT, ' ');
}

void
overview_card_draw(const struct ui_data *data, const struct item *item,
    bool has_chart, struct panel panel, struct grid *grid)
{
	const struct drover_device_row *gpu = item->kind != OVERVIEW_GPU ?
	    NULL : data_row(data, DROVER_TABLE_DEVICE, item->index);
	struct meters meters = get_meters(data, item);
	int y = panel.y + 1, x = panel.x + 2, end = panel.x + panel.width - 2;
	int chart = has_chart ? panel.width / 3 : 0;
	int value = end - chart - CARD_VALUE;
	struct memory_bar bar = {{y + 1, x + CARD_LABEL, 1, value - x -
		CARD_LABEL - 1}, meters.size, 0, 0, x, end};

	draw_card_frame(data, &meters, gpu, panel, grid);
	if (meters.host != NULL || meters.lost) {
		sign_draw(meters.host != NULL ? node_health_sign(meters.host) :
		    (struct sign){"no data", GLYPH_BAD, ROLE_MAJOR}, grid, y, x,
		    end - x);
		grid_paragraph(grid, y + 1, x, 2, end - x, ROLE_TEXT,
		    meters.host != NULL ? meters.host->system : gpu != NULL ?
		    gpu_explain_absence(data, gpu) : "");
		return;
	}
	grid_rest(grid, y, x, ROLE_HEAD, "busy");
	panel_meter(grid, y, bar.area.x, bar.area.width, meters.busy,
	    ROLE_CURVE_4);
	if (!isnan(meters.busy))
		grid_print(grid, y, value, ROLE_STRONG, "%.0f%%", meters.busy);
	grid_rest(grid, y + 1, x, ROLE_HEAD, "memory");
	panel_meter(grid, y + 1, bar.area.x, bar.area.width, meters.share,
	    ROLE_DIM);
	if (meters.size > 0 && !isnan(meters.used))
		grid_print(grid, y + 1, value, meters.share >=
		    GPU_FULL_PERCENT ? ROLE_NOTICE : ROLE_STRONG, "%s of %s",
		    FORMAT_SHORT(meters.used, UNIT_bytes),
		    FORMAT_SHORT(meters.size, UNIT_bytes));
	if (panel.width >= VIEW_WIDE)
		bar.legend_x = bar.area.x;
	add_holders(data, &meters, gpu, &bar, grid);
	if (!has_chart)
		return;
	/* Only label the chart, because the header has its current value. */
	if (!isnan(served_mask(&data->serving.total, UNSEEN_TOKENS,
	    throughput_current(data).tokens)))
		grid_right(grid, y, value, CARD_VALUE - 1, ROLE_CURVE_4,
		    "output");
	overview_throughput_draw(data, (struct panel){y, end - chart, 2, chart},
	    grid);
}
