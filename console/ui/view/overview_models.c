/*
 * The Models panel of the first screen.  On one machine it says what each model
 * is doing, and otherwise it is a grid of models by nodes.
 */

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/name.h"
#include "state/ui.h"
#include "status/status.h"
#include "text.h"
#include "view/models.h"
#include "view/overview.h"
#include "view/table_view.h"

#define NODES_MOST	48	/* with more nodes, replicas are counted */
#define NODE_LEAST	3	/* limits of the width of a node's column */
#define NODE_USUAL	8
#define NODE_MOST	14
#define NAME_LEAST	13
#define NAME_MOST	36
#define FIGURE_WIDTH	6
#define STATE_WIDTH	11
#define CPU_STATE_WIDTH	16	/* "partly on CPU", its symbol and a space */
#define RANGE_WIDTH	13	/* " 10-12 of 20 " */

/* The figures to the right of the grid, most important first. */
enum figure { FIGURE_UP, FIGURE_WANTED, FIGURE_GPU, FIGURE_SPEED,
	FIGURE_ERRORS, FIGURE_REQUESTS, FIGURE_WAITING, FIGURE_TTFT, FIGURES };
static const char *const figure_titles[FIGURES] = {"UP", "WANT", "ON GPU",
	"TOK/S", "FAIL", "REQ/S", "QUEUE", "P95"};

struct model_grid {
	const struct drover_node_row	*nodes[NODES_MOST];
	int				 count;	/* 0 if they do not fit */
	int				 x;
	int				 step;	/* width of a column */
	int				 end;
};

static int
compare_models(const void *one, const void *other, void *models)
{
	const struct model_summary *a = (struct model_summary *)models +
	    ((const struct item *)one)->index;
	const struct model_summary *b = (struct model_summary *)models +
	    ((const struct item *)other)->index;
	int order = (int)served_severity(b) - (int)served_severity(a);

	if (order == 0)
		order = b->has_fault - a->has_fault;
	if (order == 0)
		order = b->residence.is_loaded - a->residence.is_loaded;
	if (order == 0)
		order = b->used - a->used;
	return order != 0 ? order : name_compare_spelling(a->name, b->name);
}

void
overview_models_items(const struct ui_data *data, struct ui_list *list)
{
	const struct model_summary *served = data->serving.models;
	int first = list->count;
	uint32_t i;

	for (i = 0; i < data->serving.count; i++, served++)
		if (!served_is_missing(served) || served->wanted > 0 ||
		    served->has_fault ||
		    served_severity(served) > DROVER_SEVERITY_INFO)
			list_add(list, OVERVIEW_MODEL, i, served->key);
	if (list->count > first)
		qsort_r(list->items + first, (size_t)(list->count - first),
		    sizeof(*list->items), compare_models,
		    data->serving.models);
}

/* Draw a remark after the title, unless the range of rows would cover it. */
static void
draw_caption(const struct overview_list *list, const char *text,
    struct grid *grid, int x)
{
	struct panel panel = list->panel;

	if (list->visible < list->count)
		panel.width -= RANGE_WIDTH;
	panel_label(grid, panel, panel.y, x, ROLE_DIM, text);
}

/* Sort the nodes into columns, and return the width of the longest name. */
static int
collect_nodes(const struct ui_data *data, struct model_grid *columns)
{
	int i, longest = 0;

	ROW_EACH(node, data, node) {
		if (columns->count == NODES_MOST)
			return columns->count = 0;
		for (i = columns->count++; i > 0 && strverscmp(node->name,
		    columns->nodes[i - 1]->name) < 0; i--)
			columns->nodes[i] = columns->nodes[i - 1];
		columns->nodes[i] = node;
		longest = MAX(longest, text_columns(node->name, false));
	}
	return longest;
}

/* Shorten a long name from the left, since names tend to differ at the end. */
static void
draw_node_name(const struct drover_node_row *node, int width,
    struct grid *grid, int y, int x)
{
	const char *name = node->name;

	while (text_columns(name, false) > width)
		(void)text_next(&name);
	grid_text(grid, y, x, width, node_health_is_up(node) ? ROLE_HEAD :
	    ROLE_MAJOR, name);
}

/* Find the cell of a model on a node. Returns false if it is not visible. */
static bool
locate_cell(const struct ui_data *data, const struct overview_list *list,
    const struct model_grid *columns, const char *name, const char *node,
    int *y, int *x)
{
	const struct model_summary *served = serving_find(&data->serving,
	    name);
	int row = 0, column = 0;

	while (row < list->visible && served !=
	    &data->serving.models[list->items[list->top + row].index])
		row++;
	while (row < list->visible && column < columns->count &&
	    strcmp(columns->nodes[column]->name, node) != 0)
		column++;
	*y = list->y + row;
	*x = columns->x + column * columns->step;
	return row < list->visible && column < columns->count;
}

/*
 * Give each replica a mark, as far as the node's column has space.  Returns
 * true if a cell has several.
 */
static bool
draw_marks(const struct ui_data *data, const struct overview_list *list,
    const struct model_grid *columns, struct grid *grid)
{
	int *marks = calloc((size_t)list->visible * NODES_MOST, sizeof(*marks));
	int state, *drawn, x, y;
	bool has_several = false;
	struct sign sign;

	for (state = REPLICA_STATES - 1; state >= 0 && marks != NULL; state--)
		ROW_EACH_WITH_DOWN(row, data, model) {
			if ((int)serving_replica(data, row) != state ||
			    !locate_cell(data, list, columns, row->name,
			    row->node, &y, &x))
				continue;
			drawn = &marks[(y - list->y) * NODES_MOST +
			    (x - columns->x) / columns->step];
			sign = state == REPLICA_LOADED && serving_gpu_use(data,
			    row->name, row->node, row->backend).is_unwanted ?
			    SIGN_ON_CPU : replica_signs[state];
			if (*drawn < columns->step - 1)
				grid_glyph(grid, y, x + (*drawn)++, sign.role,
				    sign.glyph);
			has_several |= *drawn > 1;
		}
	free(marks);
	return has_several;
}

static void
draw_replicas(const struct ui_data *data, const struct overview_list *list,
    const struct model_grid *columns, struct grid *grid)
{
	int x, y;

	if (draw_marks(data, list, columns, grid))
		draw_caption(list, "(a mark per backend)", grid,
		    list->panel.x + (int)strlen("+ Models"));
	ROW_EACH(transfer, data, transfer) {
		if (transfer->state != DROVER_TRANSFER_STATE_RUNNING ||
		    !locate_cell(data, list, columns, transfer->model,
		    transfer->node, &y, &x))
			continue;
		grid_glyph(grid, y, x, ROLE_TREND, GLYPH_DOWNLOAD);
		if (columns->step > 4 && transfer->size > 0)
			grid_print(grid, y, x + 1, ROLE_TREND, "%.0f%%",
			    fmin(99, 100 * transfer->done / transfer->size));
	}
}

/* Count the replicas in each state, worst first, instead of listing them. */
static void
draw_counts(const struct model_summary *served,
    const struct model_grid *columns, struct grid *grid, int y)
{
	int state, x = columns->x;
	char text[16];

	for (state = REPLICA_STATES - 1; state >= 0; state--) {
		str_fmt(text, sizeof(text), "%d", served->replicas[state]);
		if (served->replicas[state] == 0 ||
		    x + 1 + (int)strlen(text) > columns->end)
			continue;
		x += grid_glyph(grid, y, x, replica_signs[state].role,
		    replica_signs[state].glyph);
		x += 1 + grid_print(grid, y, x, replica_signs[state].role, "%s",
		    text);
	}
	if (served->gpu.is_unwanted && x < columns->end)
		grid_glyph(grid, y, x, SIGN_ON_CPU.role, SIGN_ON_CPU.glyph);
}

static int
measure_figure(enum figure figure)
{
	return figure == FIGURE_GPU ? FIGURE_WIDTH + 2 :
	    FIGURE_WIDTH + (figure == FIGURE_TTFT);
}

/* Draw a figure so that it ends before column x. */
static void
draw_figure(const struct model_summary *served, enum figure figure,
    struct grid *grid, int y, int x)
{
	static const enum unit units[FIGURES] = {
		[FIGURE_ERRORS] = UNIT_percent, [FIGURE_TTFT] = UNIT_ms};
	const double values[FIGURES] = {0, served->wanted, served->gpu.share,
		served->residence.count > 0 && !served_is_unavailable(served) ?
		    served->residence.speed : NAN,
		served_error_percent(served),
		served_mask(served, UNSEEN_REQUESTS, served->requests),
		bypass_mask(served->is_bypassed, served->waiting),
		served->ttft_p95};
	struct table_cell cell = {.role = ROLE_TEXT};

	cell_value(&cell, values[figure], units[figure]);
	if (figure == FIGURE_UP)
		cell_ready(&cell, served);
	else if (figure == FIGURE_TTFT)
		cell_quantile(&cell, values[figure]);
	else if (figure == FIGURE_GPU)
		cell_gpu_use(&cell, served->gpu, false);
	else if (figure == FIGURE_ERRORS && served->errors > 0)
		cell.role = ROLE_MAJOR;
	else if ((figure == FIGURE_WAITING && served->waiting > 0) ||
	    (figure == FIGURE_WANTED &&
	    served->replicas[REPLICA_LOADED] < served->wanted))
		cell.role = ROLE_WARNING;
	/* In a large cluster, the count of replicas extends to the left. */
	grid_right(grid, y, 0, x, cell.role, cell.made);
}

/* Returns the width of the entry, which is 0 if it does not fit. */
static int
draw_legend_entry(struct sign sign, struct panel panel, struct grid *grid,
    int x)
{
	int y = panel.y + panel.height - 1;

	if (x + 12 > panel.x + panel.width)
		return 0;
	grid_print(grid, y, x, ROLE_DIM, "   %s ", sign.word);
	grid_glyph(grid, y, x + 1, sign.role, sign.glyph);
	return 4 + (int)strlen(sign.word);
}

static bool
has_model_on_cpu(const struct ui_serving *serving)
{
	for (uint32_t i = 0; i < serving->count; i++)
		if (serving->models[i].gpu.is_unwanted)
			return true;
	return false;
}

/* Explain the symbols that are in use, worst first. */
static void
draw_legend(const struct ui_data *data, struct panel panel, struct grid *grid)
{
	int state, x = panel.x + 1;

	for (state = REPLICA_STATES - 1; state >= 0; state--) {
		if (data->serving.total.replicas[state] > 0)
			x += draw_legend_entry(replica_signs[state], panel,
			    grid, x);
		if (state == REPLICA_FAILING &&
		    has_model_on_cpu(&data->serving))
			x += draw_legend_entry(SIGN_ON_CPU, panel, grid, x);
	}
}

static int
measure_state(const struct ui_data *data)
{
	return has_model_on_cpu(&data->serving) ? CPU_STATE_WIDTH : STATE_WIDTH;
}

static void
draw_state(const struct ui_data *data, const struct model_summary *served,
    int width, struct grid *grid, int y, int x)
{
	table_view_row(&models_sheet, &(struct placed){MODEL_STATE, x, width},
	    1, data, served, grid, y);
}

/* A row of labelled facts, which ends with the last one that fits. */
struct fact_row {
	const struct ui_data		*data;
	const struct model_summary	*served;
	struct grid			*grid;
	int				 y, x, end;
};

/* Draw a cell of the table of models, and reserve "width" columns for it. */
static void
add_fact(struct fact_row *row, enum model_column column, const char *before,
    int width, const char *after)
{
	struct table_cell cell = {.text = cell.made, .role = ROLE_TEXT};
	int x = row->x;

	models_sheet.fill(row->data, row->served, (int)column, &cell);
	width = MAX(width, (int)strlen(cell.text));
	row->x += (int)(strlen(before) + strlen(after)) + width + 1;
	if (cell.is_trivial || row->x - 1 > row->end)
		return;
	x += grid_rest(row->grid, row->y, x, ROLE_DIM, before);
	grid_right(row->grid, row->y, x, width, cell.role, cell.text);
	grid_rest(row->grid, row->y, x + width, ROLE_DIM, after);
}

static void
add_stored_facts(struct fact_row *row)
{
	const struct drover_model_row *replica = served_copy(row->served,
	    row->data);
	struct model_fit fit;

	if (row->served->residence.last_used_ns != 0 &&
	    !served_is_busy(row->served))
		add_fact(row, MODEL_USED, " used ", 0, " ago ");
	if (replica == NULL ||
	    serving_replica(row->data, replica) != REPLICA_STORED)
		return;
	serving_fit(row->data, replica, &fit);
	grid_text(row->grid, row->y, row->x + 1, row->end - row->x - 1,
	    fit.verdict > FIT_EVICTS ? ROLE_NOTICE : ROLE_DIM,
	    model_fit_phrase(fit.verdict));
}

static void
add_loaded_facts(struct fact_row *row)
{
	const struct model_summary *served = row->served;
	int64_t expires_ns = served->residence.expires_ns;
	bool is_wide;

	if (served->gpu.reason != DROVER_CPU_REASON_NO_GPU)
		add_fact(row, MODEL_GPU, "", 4, " on GPU");
	add_fact(row, MODEL_CONTEXT, "", 4, " context");
	add_fact(row, MODEL_SPEED, "", 4, " tok/s");
	if (row->end - row->x >= NAME_MOST + STATE_WIDTH) {
		add_fact(row, MODEL_FINISHED, "", 6,
		    served->finished == 1 ? " request " : " requests");
		add_fact(row, MODEL_FAILED, "", 4, " failed ");
	}
	is_wide = row->end - row->x >= 15;
	if (expires_ns == RESIDENCE_NEVER)
		grid_text(row->grid, row->y, row->x, row->end - row->x,
		    ROLE_DIM, is_wide ? " stays loaded" : " forever");
	else if (!served_is_busy(served))
		add_fact(row, MODEL_EXPIRES, is_wide ? " unloads in " : " ", 0,
		    is_wide ? "" : " left");
}

static void
draw_facts(const struct ui_data *data, const struct model_summary *served,
    struct panel area, struct grid *grid)
{
	int width = measure_state(data);
	struct fact_row row = {data, served, grid, area.y, area.x + width,
		area.x + area.width};

	draw_state(data, served, MIN(width, area.width), grid, area.y, area.x);
	add_fact(&row, MODEL_SIZE, "", 5, " ");
	if (served->residence.is_loaded)
		add_loaded_facts(&row);
	else
		add_stored_facts(&row);
	if (served->replicas[REPLICA_PULLING] == 0)
		return;
	ROW_EACH(transfer, data, transfer)
		if (transfer->state == DROVER_TRANSFER_STATE_RUNNING &&
		    transfer->size > 0 && served->residence.count == 0 &&
		    serving_find(&data->serving, transfer->model) == served)
			grid_print(grid, area.y, area.x + width,
			    ROLE_TREND, "%.0f%% of %s", floor(100 *
			    transfer->done / transfer->size),
			    FORMAT_SHORT(transfer->size, UNIT_bytes));
}

/* Draw the names, and return the width of their column. */
static int
draw_names(const struct ui_data *data, const struct overview_list *list,
    int least, int most, struct grid *grid)
{
	const struct model_summary *served, *models = data->serving.models;
	char text[sizeof(served->name)];
	int width = least, i;

	for (i = 0; i < list->count; i++)
		width = MAX(width, 1 + text_columns(served_format_name(
		    models[list->items[i].index].name, text), false));
	width = MIN(MIN(width, NAME_MOST), MAX(least, most));
	for (i = 0; i < list->visible; i++) {
		served = &models[list->items[list->top + i].index];
		grid_path(grid, list->y + i, list->panel.x + 2, width - 1,
		    served_severity(served) >= DROVER_SEVERITY_MAJOR ?
		    ROLE_MAJOR : ROLE_NAME,
		    served_format_name(served->name, text));
	}
	return width;
}

static void
draw_grid(const struct ui_data *data,
    const struct overview_list *list, struct grid *grid)
{
	const struct model_summary *served, *models = data->serving.models;
	struct model_grid columns = {.count = 0};
	int longest = collect_nodes(data, &columns), left = list->panel.x + 2;
	int capacity = list->panel.width - 4, count = 0, i, j, x, y, state;
	int name = draw_names(data, list, NAME_LEAST, capacity * 2 / 5, grid);
	int min = columns.count * NODE_LEAST, width = measure_state(data);
	enum figure figures[FIGURES];

	if (min == 0 || name + min + FIGURE_WIDTH > capacity) {
		columns.count = 0;
		min = MIN(capacity / 4, 20);
	}
	capacity -= name;
	for (i = 0; i < FIGURES; i++) {
		if (capacity - measure_figure(i) < min ||
		    (i == FIGURE_WANTED && !(data->serving.total.wanted > 0)) ||
		    (data->serving.is_light && i > FIGURE_SPEED &&
		    (i != FIGURE_WAITING || bypass_exists(data))))
			continue;
		figures[count++] = (enum figure)i;
		capacity -= measure_figure(i);
		/* Legible node names matter more than the further figures. */
		min = MAX(min, columns.count * MIN(longest + 1,
		    NODE_USUAL - 1));
	}
	columns.x = left + name;
	columns.end = columns.x + capacity;
	columns.step = MIN(capacity / MAX(columns.count, 1),
	    MIN(MAX(longest + 2, NODE_USUAL), NODE_MOST));
	state = columns.x + columns.count * columns.step;
	for (j = 0; j < columns.count; j++)
		draw_node_name(columns.nodes[j], columns.step - 1, grid,
		    list->y - 1, columns.x + j * columns.step);
	if (columns.count == 0)
		grid_text(grid, list->y - 1, columns.x, capacity, ROLE_HEAD,
		    "REPLICAS");
	for (j = 0, x = columns.end; j < count;
	    x += measure_figure(figures[j++]))
		grid_right(grid, list->y - 1, x, measure_figure(figures[j]),
		    ROLE_HEAD, figure_titles[figures[j]]);
	for (i = 0, y = list->y; i < list->visible; i++, y++) {
		served = &models[list->items[list->top + i].index];
		if (state + width <= columns.end && columns.count > 0)
			draw_state(data, served, width, grid, y, state);
		for (j = 0; j < columns.count; j++)
			grid_glyph(grid, y, columns.x + j * columns.step,
			    ROLE_DIM, GLYPH_INFO);
		if (columns.count == 0)
			draw_counts(served, &columns, grid, y);
		for (j = 0, x = columns.end; j < count; j++) {
			x += measure_figure(figures[j]);
			draw_figure(served, figures[j], grid, y, x);
		}
	}
	if (columns.count > 0)
		draw_replicas(data, list, &columns, grid);
	draw_legend(data, list->panel, grid);
}

static bool
shows_speed(const struct ui_data *data, const struct overview_list *list)
{
	for (int i = 0; i < list->visible; i++) {
		const struct residence *residence = &data->serving.models[
		    list->items[list->top + i].index].residence;

		if (residence->is_loaded && residence->speed > 0)
			return list->panel.width >= VIEW_WIDE;
	}
	return false;
}

static void
add_reloads(const json_t *reload, char text[HURDLE_BYTES])
{
	const char *cause = json_get_text(reload, "cause");
	const char *client = json_get_string(reload, "client");
	long long count = json_get_integer(reload, "count");
	struct table_cell cell;

	cell_context(&cell, json_get_number(reload, "context"));
	str_add(text, HURDLE_BYTES, " %lld reload%s ", count,
	    count == 1 ? "" : "s");
	if (strcmp(cause, "context") == 0)
		str_add(text, HURDLE_BYTES, "to %s ctx for %s", cell.made,
		    client != NULL ? client : "a client");
	else if (strcmp(cause, "swap") == 0)
		str_add(text, HURDLE_BYTES, "after %s was used",
		    json_get_text(reload, "model"));
	else
		str_add(text, HURDLE_BYTES, "after %s",
		    strcmp(cause, "restart") == 0 ? "a restart or a change" :
		    "it was unloaded");
}

/* Rank reloads by the total of their cause, and then by their own count. */
static double
rank_reloads(const json_t *card, const json_t *reload)
{
	double total = 0;
	const json_t *other;
	size_t i;

	json_array_foreach(json_object_get(card, "reloads"), i, other)
		if (json_equal(json_object_get(other, "cause"),
		    json_object_get(reload, "cause")))
			total += json_get_number(other, "count");
	return total + json_get_number(reload, "count") / (total + 1);
}

/* Give the cut chats of a model, and the most frequent cause of its reloads. */
static bool
describe_card(const json_t *response, char text[HURDLE_BYTES])
{
	const json_t *cards = json_object_get(response, "cards");
	const json_t *card, *reload, *most = NULL;
	bool has_more = json_array_size(json_object_get(response,
	    "other_nodes")) > 0;
	long long cuts = 0;
	double rank = 0;
	size_t i, j;

	json_array_foreach(cards, i, card) {
		cuts += json_get_integer(card, "cut_chats");
		/* Two servers' reloads can have the same cause. */
		has_more |= json_get_flag(card, "more_events") || (most !=
		    NULL && json_array_size(json_object_get(card, "reloads")));
		json_array_foreach(json_object_get(card, "reloads"), j, reload)
			if (strcmp(json_get_text(reload, "cause"),
			    "unknown") == 0) {
				has_more = true;
			} else if (rank_reloads(card, reload) >= rank) {
				rank = rank_reloads(card, reload);
				most = reload;
			}
	}
	served_format_name(json_get_text(json_array_get(cards, 0), "model"),
	    text);
	str_add(text, HURDLE_BYTES, ", 24h:%s",
	    has_more || cuts > 0 ? " at least" : "");
	if (cuts > 0)
		str_add(text, HURDLE_BYTES, " %lld chat%s cut%s", cuts,
		    cuts == 1 ? "" : "s", most != NULL ? "," : "");
	if (most != NULL)
		add_reloads(most, text);
	return cuts > 0 || most != NULL;
}

void
overview_models_draw(const struct ui_data *data, const struct ui *ui,
    const struct overview_list *list, struct grid *grid)
{
	struct panel area = {list->y, 2, 1, list->panel.width - 4};
	int x = panel_frame(grid, list->panel, ROLE_RULE, "Models"), name;
	char text[HURDLE_BYTES];
	bool has_news = !ui->replay.active &&
	    describe_card(ui->reports.card.response, text);

	if (list->count == 0) {
		grid_text(grid, list->panel.y + 1, area.x, area.width, ROLE_DIM,
		    data->serving.count > 0 ? "none to show" :
		    "no backend lists a model");
		return;
	}
	if (has_news) {
		int end = area.width + 2 -
		    (list->visible < list->count ? RANGE_WIDTH : 0);

		str_add(text, sizeof(text), " ");
		grid_text(grid, list->panel.y, x + 1, end - x - 1, ROLE_NOTICE,
		    text);
	}
	/* Only the grid has headings. */
	if (list->y > list->panel.y + 1) {
		draw_grid(data, list, grid);
		return;
	}
	if (!has_news && shows_speed(data, list))
		draw_caption(list, "(tok/s is the speed of one response)", grid,
		    x);
	name = 1 + draw_names(data, list, 0, area.width / 4, grid);
	area.x += name;
	area.width -= name;
	for (int i = 0; i < list->visible; i++, area.y++)
		draw_facts(data, &data->serving.models[
		    list->items[list->top + i].index], area, grid);
}
